package world

import (
	"context"
	"net/http"
	"time"
)

// Deployment is the Muster under test. Its nodes are numbered from 0. The world brings about one fault at a time.
type Deployment interface {
	// Open starts the nodes, and a mail provider that they may post to. It returns the provider's URL.
	Open(provider http.HandlerFunc) (url string)
	Nodes() int
	// URL returns where a node serves HTTP, even while it is down.
	URL(node int) string
	Client() *http.Client
	// Transit is how long a request may take from Muster's last check to the provider.
	Transit() time.Duration
	// Copy runs a COPY as the shell does.
	Copy(ctx context.Context, node int, base, statement string) error

	// Kill ends some nodes as kill -9 does.
	Kill(nodes []int) (restart func())
	// Isolate cuts a node off from the others. It still reaches its clients and the provider.
	Isolate(node int) (heal func())
	// FillDisks leaves all nodes short of space. It returns nil if the deployment cannot do that.
	FillDisks() (free func())
	// CacheFaults compares the caches of a base's channels with the rules, on one node. It finds none if the deployment cannot look.
	CacheFaults(node int, base string) ([]string, error)
	// Restore replaces all nodes by the newest backup of a store, and starts them with their triggers paused.
	Restore(store string)
}
