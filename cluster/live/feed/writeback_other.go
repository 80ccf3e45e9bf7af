//go:build !linux

package feed

import "os"

func startWriteback(*os.File, int64) {}
