package httpd

import (
	"net/http"
	"strconv"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

const rejectUndeclaredParam = "reject_undeclared"

func init() {
	parameters[ast.OptionReuseIDs] = "true: a row creates its contact again, even if that was merged away or erased."
	parameters[ast.OptionTime] = "The column that says when a row of contacts or objects was made. An older row overwrites no newer value."
	parameters[rejectUndeclaredParam] = "true: a key of JSON that a strict base or a declared look-up lacks rejects its row, and not the batch."
	parameters[ast.OptionOnlyEmpty] = "true: a row of contacts sets only the attributes that are null."
	parameters[ast.OptionOnlyExisting] = "true: a row of contacts creates none; the answer counts such rows as missing."
	parameters[ast.OptionOnlyNew] = "true: a row of contacts changes none that exists; the answer counts such rows as skipped."
	register(route{
		pattern: "POST /v1/bases/{base}/loads/find", name: "findContacts", summary: "For COPY: find the contacts of a block by an attribute",
		handle: (*server).findContacts, bulk: true, body: intake.Sought{}, answer: []ingest.Match{},
	})
}

// whoseParams say which contacts a batch is about, and what of them it may change.
var whoseParams = []string{"by", ast.OptionOnlyEmpty, ast.OptionOnlyExisting, ast.OptionOnlyNew}

// readWhose puts them into a request.
func readWhose(r *http.Request, req *intake.Request) (err error) {
	if r.URL.RawQuery == "" {
		return nil
	}
	req.By = r.URL.Query().Get("by")
	if req.OnlyEmpty, err = switchParam(r, ast.OptionOnlyEmpty); err == nil {
		req.OnlyExisting, err = switchParam(r, ast.OptionOnlyExisting)
	}
	if err == nil {
		req.OnlyNew, err = switchParam(r, ast.OptionOnlyNew)
	}
	return err
}

// rowRuleParams say what becomes of rows with an old id, an old time or an undeclared key.
var rowRuleParams = []string{ast.OptionReuseIDs, ast.OptionTime, rejectUndeclaredParam}

// readRowRules puts them into a request.
func readRowRules(r *http.Request, req *intake.Request) error {
	reuses, err := switchParam(r, ast.OptionReuseIDs)
	if err != nil {
		return err
	}
	given := queryOf(r)
	req.ReusesIDs = reuses
	req.ConfirmsFollowing = given.Has(ast.OptionReuseIDs)
	req.Time = given.Get(ast.OptionTime)
	if req.Time == "" && given.Has(ast.OptionTime) {
		return diag.New(diag.Invalid, diag.Span{}, "time names no column; no row is in").WithHint("write for example time=updated_at")
	}
	req.RejectsUndeclared, err = switchParam(r, rejectUndeclaredParam)
	return err
}

// switchParam reads a parameter that is true or false, and true where its name stands alone.
func switchParam(r *http.Request, name string) (bool, error) {
	given := queryOf(r)
	if given.Get(name) == "" {
		return given.Has(name), nil
	}
	on, err := strconv.ParseBool(given.Get(name))
	if err != nil {
		return false, diag.New(diag.Invalid, diag.Span{}, "%s is true or false, not %q", name, given.Get(name))
	}
	return on, nil
}

func (s *server) findContacts(w http.ResponseWriter, r *http.Request) {
	body, err := readBody(w, r, maxBlockBody)
	if err != nil {
		fail(w, err)
		return
	}
	var in intake.Sought
	if err := decodeBody(body, &in, fieldsHint); err != nil {
		fail(w, err)
		return
	}
	found, err := s.session(r).FindContacts(r.Context(), r.PathValue("base"), in)
	answerJSON(w, found, err)
}
