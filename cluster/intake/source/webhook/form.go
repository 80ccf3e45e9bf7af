package webhook

import (
	"bytes"
	"encoding/json"
	"net/url"
	"regexp"

	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/query/diag"
)

var firstField = regexp.MustCompile(`^[\w%+*~.-][\w%+*~.\[\]-]*=`)

// IsForm says whether a body begins with the field of a form, as no JSON does. Content-Type cannot tell, since curl labels JSON as a form.
func IsForm(body []byte) bool { return firstField.Match(body) }

// ReadForm is Read for a body that is one form. The record has its values as texts, under their names as they are written. A name that
// occurs several times has an array.
func ReadForm(body []byte) (source.Block, error) {
	form, err := url.ParseQuery(string(bytes.TrimRight(body, "\r\n")))
	if err != nil {
		return source.Block{}, diag.New(diag.Invalid, diag.Span{}, "the body is no form").WithHint("send it as application/x-www-form-urlencoded")
	}
	if len(form) == 0 { // a provider checks the URL
		return source.Block{}, nil
	}
	members := make(map[string]any, len(form))
	for name, values := range form {
		members[name] = values
		if len(values) == 1 {
			members[name] = values[0]
		}
	}
	record, err := json.Marshal(members)
	return source.Block{Records: [][]byte{record}}, err
}
