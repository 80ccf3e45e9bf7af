package identity_test

import _ "github.com/musterdb/muster/storage/testnet"
