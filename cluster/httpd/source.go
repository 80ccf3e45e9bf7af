package httpd

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/intake/source/signature"
	"github.com/musterdb/muster/cluster/intake/source/webhook"
	"github.com/musterdb/muster/cluster/listener"
	"github.com/musterdb/muster/query/diag"
)

// The routes of sources take a key and no login. Their senders drop a request that is refused, and some give up within seconds if
// Retry-After is short.

// sourceRetryAfter is the Retry-After of every request that a source puts off, in seconds.
const sourceRetryAfter = "30"

// statusForRetry returns the status after which the sender of a request tries again for longest. Tracking SDKs obey Retry-After only with
// 429, and Brevo discards a webhook after a 5xx. Other senders of webhooks may discard one after any 4xx. Brevo has no preset, so no
// declaration names it, and an option that its user forgot would lose opt-outs.
func statusForRetry(r *http.Request) int {
	agent := strings.ToLower(r.UserAgent())
	if isOfTracking(r.URL.Path) || strings.Contains(agent, "brevo") || strings.Contains(agent, "sendinblue") {
		return http.StatusTooManyRequests
	}
	return http.StatusServiceUnavailable
}

const webhookPath = "/v1/sources/"

// taken is the answer of a source.
type taken struct {
	Success bool `json:"success"`
}

func init() {
	parameters["key"] = "The key of a source that checks a signature of the body, in place of Authorization."
	register(route{
		pattern: "POST " + webhookPath + "{source}", name: "postWebhook", summary: "Store what a provider posts; the password is the source's key",
		handle: (*server).webhook, public: true, params: []string{"key"}, body: anyOf{[]map[string]any{}, map[string]any{}}, answer: taken{},
	})
	register(route{
		pattern: "GET " + webhookPath + "{source}", name: "checkWebhook", summary: "Answer a provider that checks the URL; the password is the source's key",
		handle: (*server).checkWebhook, public: true, answer: taken{},
	})
}

// keyOf returns the key in Authorization: the password, else the user, or the token of a Bearer.
func keyOf(r *http.Request) string {
	if user, password, ok := r.BasicAuth(); ok {
		return cmp.Or(password, user)
	}
	return authorizationOf(r).Token
}

// sourceContext bounds the wait for the server. It outlasts a sender that leaves, so that a merge which was begun ends.
func sourceContext(r *http.Request) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(r.Context()), source.Patience)
}

// openSource returns the source of a key. If there is none, it has answered.
func (s *server) openSource(w http.ResponseWriter, r *http.Request, key string, kind catalog.SourceKind) *catalog.Source {
	ctx, cancel := sourceContext(r)
	defer cancel()
	src, err := s.svc.Sources().Open(ctx, key, kind, r.PathValue("source"))
	switch {
	case errors.Is(err, source.ErrUnknownKey):
		challenge(w, err)
	case err != nil:
		putOff(w, r, err)
	default:
		callerOf(r).keyed = true
		listener.ProbationIn(r.Context()).Lift()
	}
	return src
}

// readSourceBody reads a body, and waits for its turn to be decoded. src is nil if the header had no key. Unless it fails, release must follow.
func (s *server) readSourceBody(w http.ResponseWriter, r *http.Request, src *catalog.Source, most int64) (body []byte, release func(), err error) {
	body, err = readBody(w, r, most)
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeout(admission.Refusable(r.Context()), source.Patience)
	defer cancel()
	release, err = s.svc.Sources().Enter(ctx, src, len(body))
	return body, release, err
}

// putOff answers a failure of the server. Its words may name bases and nodes, and whoever has a key is a stranger.
func putOff(w http.ResponseWriter, r *http.Request, err error) {
	w.Header().Set("Retry-After", sourceRetryAfter)
	if errors.Is(err, context.DeadlineExceeded) { // no internal error, for which an alert would fire
		err = diag.New(diag.Unavailable, diag.Span{}, "the request took too long").Because(diag.Busy)
	}
	outcomeOf(w).failure = failureOf(err)
	p := ProblemOf(diag.New(diag.Unavailable, diag.Span{}, "the source takes nothing now").WithHint("send the request again later; SHOW SOURCES says why"))
	writeJSON(w, statusForRetry(r), plainError{p})
}

// refuseBody answers a body that could not be read. The source is nil if the header had no key.
func (s *server) refuseBody(w http.ResponseWriter, r *http.Request, src *catalog.Source, err error) {
	p := ProblemOf(err)
	passes := p.status() >= http.StatusInternalServerError || p.status() == http.StatusTooManyRequests
	switch {
	case passes && src == nil:
		putOff(w, r, err)
	case passes:
		s.answerSource(w, r, src, err)
	case src == nil:
		challenge(w, errors.New("the request has no key, and "+p.Message))
	case p.Code == diag.Limit:
		s.svc.Sources().Meter(src).Refuse(err)
		writeProblem(w, http.StatusRequestEntityTooLarge, p)
	default:
		s.svc.Sources().Meter(src).Refuse(err)
		fail(w, err)
	}
}

// challenge answers a request without a key that opens its source. SNS sends its credentials only after it, and so Basic comes first.
func challenge(w http.ResponseWriter, why error) {
	w.Header()["Www-Authenticate"] = []string{`Basic realm="Muster"`, `Bearer realm="Muster"`}
	p := ProblemOf(diag.New(diag.Unauthenticated, diag.Span{}, "%v", why).WithHint("send the key that CREATE SOURCE has shown as the user or the password of Basic"))
	outcomeOf(w).failure = p.failure()
	writeJSON(w, http.StatusUnauthorized, plainError{p})
}

// answerSource answers a request that was read.
func (s *server) answerSource(w http.ResponseWriter, r *http.Request, src *catalog.Source, err error) {
	if err != nil {
		s.svc.Sources().Meter(src).Fail(err)
		putOff(w, r, err)
		return
	}
	writeJSON(w, http.StatusOK, taken{true})
}

func (s *server) checkWebhook(w http.ResponseWriter, r *http.Request) {
	if s.openSource(w, r, keyOf(r), catalog.Webhook) != nil {
		writeJSON(w, http.StatusOK, taken{true})
	}
}

func (s *server) webhook(w http.ResponseWriter, r *http.Request) {
	src := s.openSource(w, r, cmp.Or(keyOf(r), r.URL.Query().Get("key")), catalog.Webhook)
	if src == nil {
		return
	}
	body, release, err := s.readSourceBody(w, r, src, webhook.MaxBodyBytes)
	if err != nil {
		s.refuseBody(w, r, src, err)
		return
	}
	defer release()
	sources := s.svc.Sources()
	src, end, err := sources.BeginWrite(src)
	if err != nil {
		putOff(w, r, err)
		return
	}
	defer end()
	var block source.Block
	err = s.authenticate(r, src, body)
	if err == nil && source.TakesForms(src, webhook.IsForm(body)) {
		block, err = webhook.ReadForm(body)
	} else if err == nil {
		block, err = webhook.Read(body, src.Options[source.OptionEnvelope])
	}
	if err != nil {
		s.refuseBody(w, r, src, err)
		return
	}
	ctx, cancel := sourceContext(r)
	defer cancel()
	block.Clock = sources.Now()
	spec, err := source.SpecOf(src)
	if err != nil {
		s.answerSource(w, r, src, err)
		return
	}
	origin := source.Origin{Time: block.Clock, Header: func(name string) ([]byte, bool) {
		value := r.Header.Get(name)
		return []byte(value), value != ""
	}}
	for i, record := range block.Records {
		block.Records[i] = spec.WithOrigin(record, origin)
	}
	if err = sources.Admit(src, len(block.Records)+len(block.Parked)); err == nil {
		err = source.Patiently(ctx, func() error { return sources.WriteRecords(ctx, src, block) })
	}
	s.answerSource(w, r, src, err)
}

// authenticate checks the signature of a request, if its source has a secret. Proxies log URLs, so a key may stand there only if
// it is of no use without the secret.
func (s *server) authenticate(r *http.Request, src *catalog.Source, body []byte) error {
	scheme, secret := source.SignatureOf(src)
	if keyOf(r) == "" && (scheme == nil || !scheme.CoversBody) {
		return diag.New(diag.Unauthenticated, diag.Span{}, "the key stands in the URL, and the source checks no signature of the body").
			WithHint("send the key as the password of Basic")
	}
	if scheme == nil {
		return nil
	}
	if err := scheme.Verify(secret, &signature.Request{Header: r.Header, Body: body, Arrival: time.UnixMilli(s.svc.Sources().Now())}); err != nil {
		return diag.New(diag.Unauthenticated, diag.Span{}, "%v", err).WithHint("the source's option secret must be what the provider shows for this webhook")
	}
	return nil
}

// OnlySources passes on the requests to sources and for /readyz, and answers all others with 404.
func OnlySources(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// The router reads the escaped path too, and answers one that has .. in it with a redirect.
		if path := r.URL.EscapedPath(); isOfSource(path) || path == "/readyz" {
			next.ServeHTTP(w, r)
			return
		}
		refuse(w, http.StatusNotFound, "this port takes only webhooks and tracking messages", "use the port of serve --http")
	})
}

// isOfSource says whether a path is that of a route of sources.
func isOfSource(path string) bool { return isOfTracking(path) || strings.HasPrefix(path, webhookPath) }
