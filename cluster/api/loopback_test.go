package api

import _ "github.com/musterdb/muster/storage/testnet"
