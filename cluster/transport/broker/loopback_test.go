package broker

import _ "github.com/musterdb/muster/storage/testnet"
