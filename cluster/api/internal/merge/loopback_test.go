package merge

import _ "github.com/musterdb/muster/storage/testnet"
