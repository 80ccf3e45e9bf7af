package httpd

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/intake/source/tracking"
	"github.com/musterdb/muster/query/diag"
)

// trackingTypes has the type of the message that each path takes; a batch has none. Browsers use the short paths.
var trackingTypes = map[string]string{
	"/v1/batch": "", "/v1/import": "", "/v1/b": "", beaconPath: "",
	"/v1/identify": "identify", "/v1/track": "track", "/v1/page": "page", "/v1/screen": "screen", "/v1/group": "group", "/v1/alias": "alias",
	"/v1/i": "identify", "/v1/t": "track", "/v1/p": "page", "/v1/s": "screen", "/v1/g": "group", "/v1/a": "alias",
}

const (
	projectsPath = "/v1/projects/"
	// RudderStack's SDK for browsers asks the first before it sends anything. It posts to the second where it uses beacons, which
	// can have no headers.
	sourceConfigPath = "/sourceConfig"
	beaconPath       = "/beacon/v1/batch"
	// writeKeyParam has the key in the URLs of these two. A page publishes the key anyway.
	writeKeyParam = "writeKey"
)

func isOfTracking(path string) bool {
	_, ok := trackingTypes[path]
	return ok || strings.HasPrefix(path, projectsPath) || strings.TrimSuffix(path, "/") == sourceConfigPath
}

func init() {
	for _, path := range slices.Sorted(maps.Keys(trackingTypes)) {
		what := "a batch of messages"
		if typ := trackingTypes[path]; typ != "" {
			what = "one message of the type " + typ
		}
		rt := route{
			pattern: "POST " + path, name: "tracking" + capital(strings.TrimPrefix(path, "/v1/")), summary: "For tracking SDKs: store " + what,
			handle: (*server).track, public: true, body: map[string]any{}, answer: taken{},
		}
		if path == beaconPath {
			rt.name, rt.params = "trackingBeacon", []string{writeKeyParam}
		}
		register(rt)
	}
	for name, pattern := range map[string]string{"trackingSourceConfig": sourceConfigPath, "trackingSourceConfigWithSlash": sourceConfigPath + "/{$}"} {
		register(route{
			pattern: "GET " + pattern, name: name, summary: "For tracking SDKs: tell a browser that its source is enabled",
			handle: (*server).trackingSourceConfig, public: true, params: []string{writeKeyParam}, answer: map[string]any{},
		})
	}
	register(route{
		pattern: "GET " + projectsPath + "{key}/settings", name: "trackingSettings", summary: "For tracking SDKs: tell a browser where to send",
		handle: (*server).trackingSettings, public: true, answer: map[string]any{},
	})
}

func allowsPage(src *catalog.Source, origin string) bool {
	return src.Kind == catalog.Tracking && (&Config{Origins: src.Lists[source.OptionOrigins]}).allowsOrigin(origin)
}

// sharedWithPages does for the routes of tracking what guard does for the others, by the origins of sources. A preflight has no key, so
// it passes if any source has the origin. The request itself is refused unless its own source has.
func (s *server) sharedWithPages(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !isOfTracking(r.URL.Path) {
			next.ServeHTTP(w, r)
			return
		}
		h, origin := w.Header(), r.Header.Get("Origin")
		h.Add("Vary", "Origin")
		preflight := origin != "" && r.Method == http.MethodOptions
		if origin != "" && s.svc.Sources().Any(r.Context(), func(src *catalog.Source) bool { return allowsPage(src, origin) }) {
			h.Set("Access-Control-Allow-Origin", origin)
			h.Set("Access-Control-Expose-Headers", "Retry-After")
		} else if preflight {
			fail(w, errOrigin(origin))
			return
		}
		if !preflight {
			next.ServeHTTP(w, r)
			return
		}
		h.Set("Access-Control-Allow-Methods", "GET, POST")
		h.Set("Access-Control-Allow-Headers", "Authorization, Content-Type, Content-Encoding, X-Retry-Count, *")
		h.Set("Access-Control-Max-Age", "7200") // Chromium takes no more
		w.WriteHeader(http.StatusNoContent)
	})
}

func errOrigin(origin string) error {
	return diag.New(diag.Forbidden, diag.Span{}, "pages of %q may not use this source", cut(origin)).WithHint("name the origin in the source's option origins")
}

// openTracking is openSource that also refuses the pages of other origins.
func (s *server) openTracking(w http.ResponseWriter, r *http.Request, key string) *catalog.Source {
	src := s.openSource(w, r, key, catalog.Tracking)
	if origin := r.Header.Get("Origin"); src != nil && origin != "" && !allowsPage(src, origin) {
		w.Header().Del("Access-Control-Allow-Origin")
		s.svc.Sources().Meter(src).Refuse(errOrigin(origin))
		fail(w, errOrigin(origin))
		return nil
	}
	return src
}

// track reads nothing of a body whose key in the header is wrong. Without one there, the key is in the body.
func (s *server) track(w http.ResponseWriter, r *http.Request) {
	sources := s.svc.Sources()
	arrival := sources.Now()
	var src *catalog.Source
	if key := trackingKeyOf(r); key != "" {
		if src = s.openTracking(w, r, key); src == nil {
			return
		}
	}
	body, release, err := s.readSourceBody(w, r, src, tracking.MaxBodyBytes)
	if err != nil {
		s.refuseBody(w, r, src, err)
		return
	}
	defer release()
	req, err := tracking.Read(string(body), trackingTypes[r.URL.Path])
	if err != nil {
		s.refuseBody(w, r, src, err)
		return
	}
	if src == nil {
		if src = s.openTracking(w, r, req.Key); src == nil {
			return
		}
	}
	src, end, err := sources.BeginWrite(src)
	if err != nil {
		putOff(w, r, err)
		return
	}
	defer end()
	ctx, cancel := sourceContext(r)
	defer cancel()
	if err = sources.Admit(src, req.Len()); err == nil {
		err = tracking.Store(ctx, sources, src, req, arrival)
	}
	s.answerSource(w, r, src, err)
}

// trackingSettings answers what Segment's SDK for browsers asks before it sends anything.
func (s *server) trackingSettings(w http.ResponseWriter, r *http.Request) {
	if s.openTracking(w, r, r.PathValue("key")) == nil {
		return
	}
	protocol := "http"
	if r.TLS != nil || s.cfg.hasHost(hostName(r.Host)) {
		protocol = "https"
	}
	writeJSON(w, http.StatusOK, object{"integrations": object{
		"Segment.io": object{"apiKey": r.PathValue("key"), "apiHost": r.Host + "/v1", "protocol": protocol},
	}})
}

// trackingKeyOf returns the key in the header, or else in the URL.
func trackingKeyOf(r *http.Request) string {
	if r.URL.RawQuery == "" {
		return keyOf(r)
	}
	return cmp.Or(keyOf(r), r.URL.Query().Get(writeKeyParam))
}

// trackingSourceConfig answers what RudderStack's SDK for browsers asks before it sends anything. It names no destination and turns off
// the SDK's reports of errors and metrics, so the page talks to nobody else.
func (s *server) trackingSourceConfig(w http.ResponseWriter, r *http.Request) {
	if s.openTracking(w, r, trackingKeyOf(r)) == nil {
		return
	}
	off := object{"enabled": false}
	writeJSON(w, http.StatusOK, object{"source": object{
		"id": "muster", "name": "muster", "workspaceId": "muster", "enabled": true, "destinations": []object{},
		"config": object{"statsCollection": object{"errors": off, "metrics": off}},
	}})
}
