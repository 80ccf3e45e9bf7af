package httpd

import (
	"cmp"
	"crypto/sha256"
	"crypto/subtle"
	"net/http"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
)

// Lobby is what a Gate knows of a node that waits for a cluster. Such a node has no catalog, and so no users.
type Lobby struct {
	*node.Lobby
	// Login says that only the holder of AdminToken may initialise the node or learn where it looks. Without a token nobody may.
	Login      bool
	AdminToken string
	// TrustForwarded is that of api.Config. Without it a forwarded request needs AdminToken in any case.
	TrustForwarded bool
}

func (l *Lobby) trusts(r *http.Request) bool {
	sent := credentialsOf(r)
	if !l.Login && (!sent.Forwarded || l.TrustForwarded) {
		return true
	}
	given, wanted := sha256.Sum256([]byte(sent.Token)), sha256.Sum256([]byte(l.AdminToken))
	return l.AdminToken != "" && subtle.ConstantTimeCompare(given[:], wanted[:]) == 1
}

// whyWaiting returns nil unless the node waits for a cluster.
func (g *Gate) whyWaiting(r *http.Request) *diag.Error {
	if g.cfg.Lobby == nil || g.draining.Load() {
		return nil
	}
	why := g.cfg.Lobby.Why()
	if why == nil {
		return nil
	}
	reason := cmp.Or(why.Reason, diag.Recovering)
	if !g.cfg.Lobby.trusts(r) {
		why = diag.New(diag.Unavailable, diag.Span{}, "the node waits to join a cluster").WithHint("its log says why, and what to do")
	}
	return why.Because(reason)
}

// initialise takes the one operation that a waiting node can carry out, and answers when the node serves.
func (g *Gate) initialise(w http.ResponseWriter, r *http.Request) {
	if g.whyWaiting(r) == nil {
		g.refuse(w, r)
		return
	}
	if !g.cfg.Lobby.trusts(r) {
		fail(w, diag.New(diag.Unauthenticated, diag.Span{}, "the node waits to join a cluster, and knows no login but the token of its --admin-token-file").
			WithHint("start it with --admin-token-file, and send that token"))
		return
	}
	var op node.Operation
	if !readJSON(w, r, &op) {
		return
	}
	if op.Op != "init" {
		g.refuse(w, r)
		return
	}
	said, err := g.cfg.Lobby.Init(r.Context(), op)
	if err != nil {
		fail(w, err)
		return
	}
	select {
	case <-g.opened:
		writeJSON(w, http.StatusOK, message{Message: said})
	case <-r.Context().Done():
	}
}
