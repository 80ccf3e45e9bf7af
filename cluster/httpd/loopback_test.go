package httpd

import _ "github.com/musterdb/muster/storage/testnet"
