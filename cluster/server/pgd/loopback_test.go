package pgd

import _ "github.com/musterdb/muster/storage/testnet"
