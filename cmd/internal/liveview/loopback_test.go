package liveview

import _ "github.com/musterdb/muster/storage/testnet"
