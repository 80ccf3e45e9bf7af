package httpd

import (
	"cmp"
	"net/http"
	"strconv"
	"time"

	"github.com/musterdb/muster/cluster/api"
)

const profileMedia = "application/octet-stream"

func init() {
	register(
		route{
			pattern: "GET /debug/pprof/{profile}", name: "profile", summary: "Return a profile of the process for go tool pprof", handle: (*server).profile,
			probe: true, params: []string{"seconds", "debug"}, answer: content{profileMedia: nil, "text/plain": ""},
		},
		route{pattern: "POST /v1/log", name: "setLogLevel", summary: "Change how much this server logs", handle: (*server).setLogLevel, body: logLevel{}, answer: message{}},
	)
}

func (s *server) profile(w http.ResponseWriter, r *http.Request) {
	p, query, usualSeconds := api.ProfileRequest{Name: r.PathValue("profile")}, r.URL.Query(), "0"
	if p.Name == api.CPUProfile {
		usualSeconds = "30"
	}
	seconds, badSeconds := strconv.ParseInt(cmp.Or(query.Get("seconds"), usualSeconds), 10, 32)
	debug, badDebug := strconv.Atoi(cmp.Or(query.Get("debug"), "0"))
	if badSeconds != nil || badDebug != nil {
		refuse(w, http.StatusBadRequest, "seconds and debug must be whole numbers", "write /debug/pprof/profile?seconds=30, or /debug/pprof/goroutine?debug=2")
		return
	}
	p.Duration, p.Debug = time.Duration(seconds)*time.Second, debug
	profile, err := s.session(r).Profile(r.Context(), p)
	if err != nil {
		fail(w, err)
		return
	}
	if w.Header().Set("Content-Type", profileMedia); debug > 0 {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	}
	w.Write(profile)
}

type logLevel struct {
	Level string `json:"level"`
}

func (s *server) setLogLevel(w http.ResponseWriter, r *http.Request) {
	var in logLevel
	if !readJSON(w, r, &in) {
		return
	}
	before, err := s.session(r).SetLogLevel(r.Context(), in.Level)
	if err != nil {
		fail(w, err)
		return
	}
	writeJSON(w, http.StatusOK, message{Message: "the log level was " + before + ", and is " + in.Level + " until a restart or a reload"})
}
