package server

import _ "github.com/musterdb/muster/storage/testnet"
