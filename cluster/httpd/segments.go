package httpd

import (
	"io"
	"net/http"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/write"
)

// segment makes a static segment of the ids that the body holds.
func (s *server) segment(w http.ResponseWriter, r *http.Request) {
	fill(s.requestLog, w, r, func(b filling) (api.SegmentResult, error) {
		return s.session(r).FillSegment(r.Context(), api.SegmentRequest{
			Base: r.PathValue("base"), Segment: r.PathValue("segment"), Interrupt: b.interrupt,
			Replace: b.replace, AllowEmpty: b.allowEmpty, Effects: b.effects, Options: b.options, Body: b.body, By: r.URL.Query().Get("by"),
		})
	})
}

// list makes a list of the values that the body holds.
func (s *server) list(w http.ResponseWriter, r *http.Request) {
	fill(s.requestLog, w, r, func(b filling) (api.ListResult, error) {
		return s.session(r).FillList(r.Context(), api.ListRequest{
			Base: r.PathValue("base"), List: r.PathValue("list"), Interrupt: b.interrupt,
			Replace: b.replace, AllowEmpty: b.allowEmpty, Effects: b.effects, Options: b.options, Body: b.body,
		})
	})
}

// filling is a body that one thing is made of, all or nothing.
type filling struct {
	body       io.Reader
	options    tabular.Options
	replace    bool
	allowEmpty bool
	effects    write.Effects
	interrupt  func()
}

// fill has a thing made of the body and answers with what came of it.
func fill[T any](log requestLog, w http.ResponseWriter, r *http.Request, from func(filling) (T, error)) {
	opt, err := bodyOptions(r)
	var effects write.Effects
	if err == nil {
		effects, err = readEffects(r)
	}
	if err != nil {
		log.rows(r, nil, err)
		fail(w, err)
		return
	}
	opt.MaxBytes = 4 * maxIDsBody
	p := sending(w, r)
	b := filling{options: opt, effects: effects, replace: r.URL.Query().Get("replace") == "true", allowEmpty: r.URL.Query().Get("allow_empty") == "true", interrupt: p.lose}
	var res T
	err = withRows(w, r, maxIDsBody, func(body io.Reader) (err error) {
		b.body = body
		res, err = from(b)
		return err
	})
	p.close(w)
	if err != nil {
		log.rows(r, nil, err)
		fail(w, err)
		return
	}
	writeJSON(w, http.StatusOK, res)
}
