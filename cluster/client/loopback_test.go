package client

import _ "github.com/musterdb/muster/storage/testnet"
