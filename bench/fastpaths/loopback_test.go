package fastpaths

import _ "github.com/musterdb/muster/storage/testnet"
