package report

import _ "github.com/musterdb/muster/storage/testnet"
