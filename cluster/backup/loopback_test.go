package backup

import _ "github.com/musterdb/muster/storage/testnet"
