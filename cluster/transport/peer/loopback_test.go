package peer

import _ "github.com/musterdb/muster/storage/testnet"
