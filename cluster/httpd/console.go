package httpd

import (
	"net/http"

	"github.com/musterdb/muster/cluster/httpd/console"
)

// consoleRoute stands in the metrics for all files of the console.
const consoleRoute = "console"

// withConsole answers the requests for the console's files. They hold no data, and need no login: the form for one is among them.
func withConsole(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if console.Embedded().Serve(w, r) {
			outcomeOf(w).route = consoleRoute
			return
		}
		next.ServeHTTP(w, r)
	})
}
