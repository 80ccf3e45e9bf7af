package main

import _ "github.com/musterdb/muster/storage/testnet"
