package synthetic

import _ "github.com/musterdb/muster/storage/testnet"
