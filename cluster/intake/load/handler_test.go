package load_test

import (
	"net/http"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/intake/load"
	"github.com/musterdb/muster/cluster/node"
)

// Package httpd imports load, so the tests inside of load cannot import it themselves.
func init() {
	load.NewHandler = func(n *node.Node) http.Handler { return httpd.New(api.New(n, api.Config{}), httpd.Config{}) }
}
