package httpd

import (
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
)

func init() {
	parameters[ast.OptionTriggers] = "false: no trigger sends the transitions that the request causes. With either value the answer counts them."
	parameters[ast.OptionDryRun] = "true: change nothing, and answer what triggers would get."
	parameters["holds"] = "For COPY: true if the transitions of a finished load are to wait for further loads."
	parameters["target"] = "For COPY: contacts, or the type or look-up that the rows are of."
	register(
		route{pattern: "POST /v1/bases/{base}/loads/keep", name: "keepLoad", summary: "For COPY: say that a load goes on", handle: (*server).keepLoad,
			body: intake.Running{}, answer: struct{}{}},
		route{pattern: "POST /v1/bases/{base}/loads/end", name: "endLoad", summary: "For COPY: record the transitions of a load", handle: (*server).endLoad,
			body: intake.Running{}, answer: loadEnded{}},
		route{pattern: "POST /v1/bases/{base}/loads/try", name: "tryLoad", summary: "For COPY: count the transitions of a dry run", handle: (*server).tryLoad, bulk: true,
			params: []string{"target", "schema", "replaces", ast.OptionTriggers, ast.OptionKeepOptOuts}, body: content{"application/vnd.muster.trial": nil}, answer: map[string]any{}},
	)
}

// effectParams say what becomes of the transitions that a request causes.
var effectParams = []string{ast.OptionTriggers, ast.OptionDryRun}

// readEffects reads them.
func readEffects(r *http.Request) (e write.Effects, err error) {
	if e.DryRun, err = switchParam(r, ast.OptionDryRun); err != nil || !queryOf(r).Has(ast.OptionTriggers) {
		return e, err
	}
	fires, err := switchParam(r, ast.OptionTriggers)
	e.Silent = !fires
	return e, err
}

// withoutEffects refuses a write that asks for effects which its route does not have. Passed over, they would have it do the opposite.
func withoutEffects(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if q := r.URL.RawQuery; r.Method != http.MethodGet && (strings.Contains(q, ast.OptionDryRun) || strings.Contains(q, ast.OptionTriggers)) {
			if effects, err := readEffects(r); err != nil || effects != (write.Effects{}) {
				fail(w, diag.New(diag.Invalid, diag.Span{}, "this request takes neither dry_run nor triggers=false; nothing was changed").
					WithHint("batches of rows, lists and static segments take them as parameters, and COPY and CREATE OR REPLACE in WITH (…)"))
				return
			}
		}
		next(w, r)
	}
}

func (s *server) keepLoad(w http.ResponseWriter, r *http.Request) {
	var in intake.Running
	if readJSON(w, r, &in) {
		answerJSON(w, struct{}{}, s.session(r).KeepLoad(r.Context(), r.PathValue("base"), in))
	}
}

type loadEnded struct {
	Triggers *protocol.Triggers `json:"triggers,omitempty"`
}

func (s *server) endLoad(w http.ResponseWriter, r *http.Request) {
	var in intake.Running
	if readJSON(w, r, &in) {
		triggers, err := s.session(r).EndLoad(r.Context(), r.PathValue("base"), in)
		answerJSON(w, loadEnded{triggers}, err)
	}
}

func (s *server) tryLoad(w http.ResponseWriter, r *http.Request) {
	effects, err := readEffects(r)
	if err != nil {
		fail(w, err)
		return
	}
	trial := intake.Trial{Base: r.PathValue("base"), Target: r.URL.Query().Get("target"), Silent: effects.Silent}
	trial.KeepOptOuts = r.URL.Query().Get(ast.OptionKeepOptOuts)
	if trial.Schema, err = strconv.ParseUint(r.URL.Query().Get("schema"), 10, 64); err != nil {
		fail(w, diag.New(diag.Invalid, diag.Span{}, "a dry run names the version of its schema: %v", err))
		return
	}
	if trial.Replaces, err = switchParam(r, "replaces"); err != nil {
		fail(w, err)
		return
	}
	var res api.Tried
	p := sending(w, r)
	err = withRows(w, r, maxIDsBody, func(body io.Reader) (err error) {
		trial.Body = body
		res, err = s.session(r).TryLoad(r.Context(), trial)
		return err
	})
	if p.close(w); err == nil {
		res.Schema = lean(res.Schema)
	}
	answerJSON(w, res, err)
}
