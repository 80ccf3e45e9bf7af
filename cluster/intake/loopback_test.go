package intake

import _ "github.com/musterdb/muster/storage/testnet"
