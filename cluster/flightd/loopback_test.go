package flightd

import _ "github.com/musterdb/muster/storage/testnet"
