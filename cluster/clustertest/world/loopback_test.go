package world

import _ "github.com/musterdb/muster/storage/testnet"
