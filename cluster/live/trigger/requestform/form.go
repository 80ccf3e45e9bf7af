// Package requestform builds the requests of a trigger that has the options method, path or body. It sends nothing.
//
// Each option is a template in which {name} stands for a value of a transition. Templates are parsed when the trigger is made, so
// the place of every value is known before there is one.
//
// Invariant: a value stays one value. In the body it is written as JSON where JSON has a value. In the path it is percent-encoded
// inside one segment, or inside the value of one member of the query. It never reaches the scheme, the host or a header.
package requestform

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// leftPrefix begins the options that count for who leaves, in the place of those without it.
const leftPrefix = "left_"

// maxTemplateBytes bounds the text of an option.
const maxTemplateBytes = 32 << 10

// TransitionNames are the values that every transition has beside the trigger's fields.
var TransitionNames = []string{"contact", "transition", "key", "at", "due", "cause", "initial", "test", "base", "trigger", "segment"}

// EventNames are the values that the transitions of a trigger on events have too.
var EventNames = []string{"event", "time"}

// constantNames are those of TransitionNames that are the same for all transitions of a request.
var constantNames = []string{"test", "base", "trigger", "segment"}

var methods = []string{http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete}

// OptionError is a mistake in an option. It quotes no more of the option than a name.
type OptionError struct{ Option, Msg, Hint string }

// Error names the option and the mistake.
func (e *OptionError) Error() string { return e.Option + ": " + e.Msg }

func mistake(hint, format string, args ...any) *OptionError {
	return &OptionError{Msg: fmt.Sprintf(format, args...), Hint: hint}
}

// Form is how a trigger's requests look.
type Form struct {
	entered *Template
	left    *Template // the same as entered if no option tells them apart
}

// Template is the form of the requests of one direction.
type Template struct {
	method piece
	path   []piece
	query  []piece // without the question mark
	body   []piece
	// ownBody says that body counts, even if it is empty. Otherwise the request has the usual one.
	ownBody bool
	// bodyOption is body or left_body, whichever it was read from.
	bodyOption string
	accept     []int
	uses       []use
}

// piece is a fixed text, the place of a value, or the part of a body that is written for each transition.
type piece struct {
	text     string
	name     string
	repeated []piece
}

// use is one place at which a template names a value.
type use struct {
	name     string
	option   string
	required bool // a transition without the value is not sent
	repeated bool
}

// Parse reads the options of ast.RequestOptions, by their names. Its error is an *OptionError.
func Parse(options map[string]string) (*Form, error) {
	entered, err := parseTemplate(options, "")
	if err != nil {
		return nil, err
	}
	f := &Form{entered: entered, left: entered}
	for option := range options {
		if strings.HasPrefix(option, leftPrefix) {
			f.left, err = parseTemplate(options, leftPrefix)
			break
		}
	}
	return f, err
}

// parseTemplate reads the options with a prefix, and where one is missing the option without it.
func parseTemplate(options map[string]string, prefix string) (*Template, error) {
	t := &Template{method: piece{text: http.MethodPost}}
	parts := []struct {
		option string
		parse  func(string) *OptionError
	}{{"method", t.parseMethod}, {"path", t.parsePath}, {"body", t.parseBody}, {"accept", t.parseAccept}}
	for _, part := range parts {
		option := prefix + part.option
		if _, given := options[option]; !given {
			option = part.option
		}
		text, given := options[option]
		if !given {
			continue
		}
		if len(text) > maxTemplateBytes {
			return nil, &OptionError{option, fmt.Sprintf("it has more than %d bytes", maxTemplateBytes), "send long texts as fields"}
		}
		if err := part.parse(text); err != nil {
			err.Option = option
			return nil, err
		}
		if part.option == "body" {
			t.bodyOption = option
		}
		for i := range t.uses {
			t.uses[i].option = cmp.Or(t.uses[i].option, option)
		}
	}
	return t, nil
}

func (t *Template) parseMethod(text string) *OptionError {
	if u, length := placeholder(text); length > 0 && length == len(text) {
		u.required = true
		t.uses = append(t.uses, u)
		t.method = piece{name: u.name}
		return nil
	}
	t.method.text = strings.ToUpper(text)
	if !slices.Contains(methods, t.method.text) {
		return mistake("write method = 'PUT', or method = '{verb}' for the field verb", "a method is one of %s", strings.Join(methods, ", "))
	}
	return nil
}

// parseAccept reads statuses with commas between them.
func (t *Template) parseAccept(text string) *OptionError {
	for word := range strings.SplitSeq(text, ",") {
		status, err := strconv.Atoi(strings.TrimSpace(word))
		if err != nil || status < 400 || status > 499 || status == http.StatusTooManyRequests {
			return mistake("write left_accept = (404); every 2xx is accepted anyway", "it takes statuses from 400 to 499, other than 429")
		}
		t.accept = append(t.accept, status)
	}
	return nil
}

// CheckNames refuses a name that is neither one of the fields nor of TransitionNames and more, or that is both. Its error is an
// *OptionError.
func (f *Form) CheckNames(fields []string, more ...string) error {
	own := slices.Concat(TransitionNames, more)
	known := slices.Concat(fields, own)
	for _, t := range []*Template{f.entered, f.left} {
		for _, u := range t.uses {
			switch {
			case !slices.Contains(known, u.name):
				return &OptionError{u.option, fmt.Sprintf("the trigger has no field %s", u.name), "add it to fields; the values are " + strings.Join(known, ", ")}
			case slices.Contains(fields, u.name) && slices.Contains(own, u.name):
				return &OptionError{u.option, fmt.Sprintf("{%s} may mean the field or the transition's own value", u.name), "give the field another name with AS"}
			}
		}
		if name := t.quotedName(known); name != "" {
			return &OptionError{t.bodyOption, fmt.Sprintf("{%s} stands inside a JSON string, where it would be sent as it is", name),
				fmt.Sprintf(`leave the quotes out, and join texts in a field: concat('Dear ', %s) AS greeting; a bracket that is meant is \u007b`, name)}
		}
	}
	return nil
}

// Names says whether a template has the place of a value with a name.
func (f *Form) Names(name string) bool {
	named := func(u use) bool { return u.name == name }
	return slices.ContainsFunc(f.entered.uses, named) || slices.ContainsFunc(f.left.uses, named)
}

// For returns the template of a direction.
func (f *Form) For(entered bool) *Template {
	if entered {
		return f.entered
	}
	return f.left
}

// Single says that a request has room for one transition only.
func (t *Template) Single() bool {
	varies := func(u use) bool { return !u.repeated && !slices.Contains(constantNames, u.name) }
	repeats := func(p piece) bool { return p.repeated != nil }
	return slices.ContainsFunc(t.uses, varies) || t.ownBody && !slices.ContainsFunc(t.body, repeats)
}

// AddressesContacts says that the URL depends on the transition.
func (t *Template) AddressesContacts() bool {
	varies := func(p piece) bool { return p.name != "" && !slices.Contains(constantNames, p.name) }
	return slices.ContainsFunc(t.path, varies) || slices.ContainsFunc(t.query, varies)
}

// Accepts says whether the option accept counts a status as a delivery.
func (t *Template) Accepts(status int) bool { return slices.Contains(t.accept, status) }

// Values are the values of one transition by their names, each as JSON. One that is absent is null.
type Values map[string]json.RawMessage

// Lacking returns the name of a value that the template requires and that is null or the empty text, or "".
func (t *Template) Lacking(v Values) string {
	for _, u := range t.uses {
		if value := string(v[u.name]); u.required && (value == "" || value == "null" || value == `""`) {
			return u.name
		}
	}
	return ""
}

// Uses says whether the template names a value.
func (t *Template) Uses(name string) bool {
	return slices.ContainsFunc(t.uses, func(u use) bool { return u.name == name })
}

// Request is what a template makes of some transitions.
type Request struct {
	Method string
	// Path is what follows the trigger's URL: a path, a question mark with a query, both or nothing.
	Path string
	Body []byte
}

// Build returns the request for transitions that lack nothing; for one only if the template is Single. usualBody is sent if the
// template has none of its own. The error is ErrTooLarge, or says which value does not fit its place.
func (t *Template) Build(transitions []Values, usualBody []byte) (r Request, err error) {
	first := transitions[0]
	r.Method = t.method.text
	if t.method.name != "" {
		text, _ := textOf(first[t.method.name])
		r.Method = strings.ToUpper(text)
		if !slices.Contains(methods, r.Method) {
			return r, fmt.Errorf("the value of %s is none of the methods %s", t.method.name, strings.Join(methods, ", "))
		}
	}
	r.Path, err = t.buildPath(first)
	if err != nil {
		return r, err
	}
	r.Body = usualBody
	if t.ownBody {
		r.Body, err = appendBody(nil, t.body, first, transitions)
	}
	return r, err
}
