package readtest

import _ "github.com/musterdb/muster/storage/testnet"
