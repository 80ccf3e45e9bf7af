package main

import (
	"cmp"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// No shell runs the commands of a page, since they may install packages or log in to other machines. Plain calls of muster query and
// curl are understood, and go to the scenario's server.

// command is a line of a shell's script, with its continuations.
type command struct {
	line  int // from 0
	text  string
	words []string // nil if it takes a shell to understand it
}

var (
	commandText = regexp.MustCompile(`(?s)(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\.|[^\n'"\\])+`)
	plainWord   = regexp.MustCompile("^(?:'([^']*)'|\"([^\"$`\\\\]*)\"|([\\w./:=,-]+))(?:\\s+|$)")
)

func splitCommands(text string) (commands []command) {
	for _, at := range commandText.FindAllStringIndex(text, -1) {
		written := text[at[0]:at[1]]
		commands = append(commands, command{strings.Count(text[:at[0]], "\n"), written, plainWords(written)})
	}
	return commands
}

func plainWords(text string) (words []string) {
	for rest := strings.ReplaceAll(text, "\\\n", ""); rest != ""; {
		m := plainWord.FindStringSubmatch(rest)
		if m == nil {
			return nil
		}
		words = append(words, cmp.Or(m[1:]...))
		rest = rest[len(m[0]):]
	}
	return words
}

// step returns what the command does, and whether it can be run. Files are those that it may read statements from.
func (c command) step(files map[string]string) (step, bool) {
	st := step{text: c.text}
	switch {
	case len(c.words) < 2:
	case c.words[0] == "curl":
		st.do = curl(c.words[1:])
	case strings.TrimPrefix(c.words[0], "./") == "muster" && c.words[1] == "query" && isLocalQuery(c.words[2:], files):
		st.do = func(in *instance) (outcome, error) { return in.shell(c.words[2:]...) }
	}
	return st, st.do != nil
}

func isLocalQuery(args []string, files map[string]string) bool {
	for pair := range slices.Chunk(args, 2) {
		if len(pair) < 2 || !slices.Contains([]string{"-c", "-f", "--base", "--format", "--param"}, pair[0]) || !staysLocal(pair[1]) {
			return false
		}
		if statements, known := files[pair[1]]; pair[0] == "-f" && (!known || !staysLocal(statements)) {
			return false
		}
	}
	return true
}

// curl returns what sends the request of curl's arguments, or nil.
func curl(args []string) func(*instance) (outcome, error) {
	const server = "http://127.0.0.1:7070"
	args = slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return arg == "-s" })
	at := slices.IndexFunc(args, func(arg string) bool { return strings.HasPrefix(arg, server+"/v1/") })
	if at < 0 || len(args)%2 == 0 {
		return nil
	}
	target := strings.TrimPrefix(args[at], server)
	method, body, header := "", "", http.Header{}
	for pair := range slices.Chunk(slices.Delete(args, at, at+1), 2) {
		switch pair[0] {
		case "-X":
			method = pair[1]
		case "-H":
			name, value, _ := strings.Cut(pair[1], ": ")
			header.Set(name, value)
		case "--data":
			method, body = cmp.Or(method, http.MethodPost), pair[1]
		default:
			return nil
		}
	}
	if decoded, err := url.QueryUnescape(target); err != nil || !staysLocal(decoded+body) {
		return nil
	}
	return func(in *instance) (outcome, error) { return in.request(method, target, header.Clone(), body) }
}
