package kafka

import _ "github.com/musterdb/muster/storage/testnet"
