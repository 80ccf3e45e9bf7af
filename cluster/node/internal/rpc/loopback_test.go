package rpc

import _ "github.com/musterdb/muster/storage/testnet"
