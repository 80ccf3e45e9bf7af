package requestform

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"
)

// maxPathBytes bounds a path with its values. Servers refuse much longer ones.
const maxPathBytes = 8 << 10

const pathHint = "write path = '/members/{hash}?notify={flag}', which follows the trigger's URL"

// fixedPathText matches the characters that stand for themselves in a path or a query.
var fixedPathText = regexp.MustCompile(`^(?:[A-Za-z0-9\-._~!$&'()*+,;=:@/?\[\]]|%[0-9A-Fa-f]{2})+`)

func (t *Template) parsePath(text string) *OptionError {
	if text != "" && text[0] != '/' && text[0] != '?' {
		return mistake(pathHint, "it begins with / or ?")
	}
	path, query, _ := strings.Cut(text, "?")
	var err *OptionError
	t.path, err = t.parseURLPart(path)
	if err != nil {
		return err
	}
	if climbs(path) {
		return mistake(pathHint, "it has a segment that is only points")
	}
	for member := range strings.SplitSeq(query, "&") {
		if name, _, _ := strings.Cut(member, "="); strings.Contains(name, "{") {
			return mistake(pathHint, "in the query a value stands only after =")
		}
	}
	t.query, err = t.parseURLPart(query)
	return err
}

func (t *Template) parseURLPart(text string) (pieces []piece, _ *OptionError) {
	for text != "" {
		if fixed := fixedPathText.FindString(text); fixed != "" {
			pieces = appendText(pieces, fixed)
			text = text[len(fixed):]
			continue
		}
		u, length := placeholder(text)
		if length == 0 {
			return nil, mistake(pathHint+"; write a blank as %20", "it has a character that is neither part of a URL nor of a {name}")
		}
		// Without its value the path would name something else, such as the whole list.
		u.required = true
		t.uses = append(t.uses, u)
		pieces = append(pieces, piece{name: u.name})
		text = text[length:]
	}
	return pieces, nil
}

func (t *Template) buildPath(v Values) (string, error) {
	path, err := buildURLPart(t.path, v)
	if err != nil {
		return "", err
	}
	if climbs(path) {
		return "", errors.New("a value makes a segment of the path . or .., which would name another resource")
	}
	query, err := buildURLPart(t.query, v)
	if query != "" {
		path += "?" + query
	}
	return path, err
}

func buildURLPart(pieces []piece, v Values) (string, error) {
	var b strings.Builder
	for _, p := range pieces {
		if p.name == "" {
			b.WriteString(p.text)
			continue
		}
		text, ok := textOf(v[p.name])
		if !ok {
			return "", fmt.Errorf("the value of %s is a set, and a path takes single values", p.name)
		}
		// QueryEscape leaves only letters, digits and -._~ as they are. Its + for a blank would be a plus in a path.
		b.WriteString(strings.ReplaceAll(url.QueryEscape(text), "+", "%20"))
		if b.Len() > maxPathBytes {
			return "", fmt.Errorf("with the value of %s the path has more than %d bytes", p.name, maxPathBytes)
		}
	}
	return b.String(), nil
}

// climbs says whether a path has a segment . or .. in any reading. Some servers decode a slash or a backslash before they split
// the path, and some ignore what follows a semicolon.
func climbs(path string) bool {
	decoded, err := url.PathUnescape(path)
	if err != nil {
		return true
	}
	for segment := range strings.FieldsFuncSeq(decoded, func(r rune) bool { return r == '/' || r == '\\' }) {
		if name, _, _ := strings.Cut(segment, ";"); name == "." || name == ".." {
			return true
		}
	}
	return false
}

// textOf returns a JSON string without its quotes, and a number or a truth value as it is written.
func textOf(value json.RawMessage) (text string, ok bool) {
	if len(value) == 0 || value[0] == '[' || value[0] == '{' {
		return "", false
	}
	if value[0] != '"' {
		return string(value), true
	}
	err := json.Unmarshal(value, &text)
	return text, err == nil
}

// JoinURL returns a trigger's URL with a Request.Path after its own path, and with the members of both queries.
func JoinURL(base, path string) (string, error) {
	if path == "" {
		return base, nil
	}
	u, err := url.Parse(base)
	if err != nil {
		return "", errors.New("the trigger's URL is malformed") // err would repeat it
	}
	path, query, _ := strings.Cut(path, "?")
	joined := (&url.URL{Scheme: u.Scheme, User: u.User, Host: u.Host}).String()
	if path == "" {
		joined += u.EscapedPath()
	} else {
		joined += strings.TrimSuffix(u.EscapedPath(), "/") + path
	}
	switch {
	case u.RawQuery != "" && query != "":
		joined += "?" + u.RawQuery + "&" + query
	case u.RawQuery != "" || query != "":
		joined += "?" + u.RawQuery + query
	}
	return joined, nil
}
