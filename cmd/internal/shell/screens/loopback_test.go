package screens

import _ "github.com/musterdb/muster/storage/testnet"
