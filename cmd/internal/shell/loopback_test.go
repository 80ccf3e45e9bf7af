package shell

import _ "github.com/musterdb/muster/storage/testnet"
