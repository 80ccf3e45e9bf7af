package webhook

import _ "github.com/musterdb/muster/storage/testnet"
