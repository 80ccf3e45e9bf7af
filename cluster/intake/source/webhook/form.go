package webhook

import (
	"encoding/json"
	"net/url"

	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/query/diag"
)

// ReadForm is Read for a body that is one form. The record has its values as texts, under their names as they are written.
func ReadForm(body []byte) (source.Block, error) {
	form, err := url.ParseQuery(string(body))
	if err != nil {
		return source.Block{}, diag.New(diag.Invalid, diag.Span{}, "the body is no form").WithHint("send it as application/x-www-form-urlencoded")
	}
	if len(form) == 0 { // a provider checks the URL
		return source.Block{}, nil
	}
	members := make(map[string]string, len(form))
	for name := range form {
		members[name] = form.Get(name)
	}
	record, err := json.Marshal(members)
	return source.Block{Records: [][]byte{record}}, err
}
