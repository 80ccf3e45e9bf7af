package trigger

import _ "github.com/musterdb/muster/storage/testnet"
