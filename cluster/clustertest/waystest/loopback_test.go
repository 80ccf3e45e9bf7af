package waystest

import _ "github.com/musterdb/muster/storage/testnet"
