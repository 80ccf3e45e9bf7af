package recorded

import _ "github.com/musterdb/muster/storage/testnet"
