package pgsource

import _ "github.com/musterdb/muster/storage/testnet"
