package campaign

import _ "github.com/musterdb/muster/storage/testnet"
