package node

import _ "github.com/musterdb/muster/storage/testnet"
