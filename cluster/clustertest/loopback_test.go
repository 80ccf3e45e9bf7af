package clustertest

import _ "github.com/musterdb/muster/storage/testnet"
