package load

import _ "github.com/musterdb/muster/storage/testnet"
