package diff

import _ "github.com/musterdb/muster/storage/testnet"
