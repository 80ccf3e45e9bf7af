package chaos

import _ "github.com/musterdb/muster/storage/testnet"
