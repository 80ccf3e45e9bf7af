package backups

import _ "github.com/musterdb/muster/storage/testnet"
