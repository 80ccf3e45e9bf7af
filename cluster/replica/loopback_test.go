package replica

import _ "github.com/musterdb/muster/storage/testnet"
