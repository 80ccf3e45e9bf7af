package pgd

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pglex"
)

// command is a statement about the connection.
type command struct {
	run         func(*conn) (tag string, _ error)
	endsFailure bool // it may run in a transaction that has failed
}

// commandReader reads what follows the first word. It returns nil where the text goes on wrongly.
type commandReader func(*pglex.Scanner) *command

var commands = map[string]commandReader{
	"begin": readBegin, "start": readBegin, "commit": readCommit, "end": readCommit, "rollback": readRollback, "abort": readRollback,
	"savepoint": func(s *pglex.Scanner) *command { return named(s, "SAVEPOINT", (*conn).setSavepoint) },
	"release": func(s *pglex.Scanner) *command {
		s.Take("savepoint")
		return named(s, "RELEASE", (*conn).releaseSavepoint)
	},
	"set": readSet, "reset": readReset, "discard": readDiscard, "deallocate": readDeallocate, "close": readClose,
	"unlisten": func(s *pglex.Scanner) *command { // nothing can be listened to
		s.Next()
		return tagged("UNLISTEN", func(*conn) error { return nil })
	},
}

func readCommand(s pglex.Scanner, read commandReader) (*command, error) {
	verb := s.Next()
	if cmd := read(&s); cmd != nil && s.Token.Kind == pglex.End {
		return cmd, nil
	}
	return nil, s.Unexpected("a form of " + strings.ToUpper(verb.Text) + " that Muster knows")
}

func tagged(tag string, run func(*conn) error) *command {
	return &command{run: func(c *conn) (string, error) { return tag, run(c) }}
}

// named reads a name, with which the command runs.
func named(s *pglex.Scanner, tag string, run func(*conn, string) error) *command {
	if !s.Token.IsName() {
		return nil
	}
	name := strings.Clone(s.Next().Text)
	return tagged(tag, func(c *conn) error { return run(c, name) })
}

func skipNoise(s *pglex.Scanner) { _ = s.Take("transaction") || s.Take("work") }

func readBegin(s *pglex.Scanner) *command {
	skipNoise(s)
	setModes := readModes(s, "transaction_", true)
	return tagged("BEGIN", func(c *conn) error {
		c.begin()
		return setModes(c)
	})
}

var isolationLevels = []string{"serializable", "repeatable read", "read committed", "read uncommitted"}

// readModes reads those of a transaction, and returns a function that sets them under names with a prefix.
func readModes(s *pglex.Scanner, prefix string, local bool) func(*conn) error {
	modes := map[string]string{}
	for more := true; more; s.Take(",") {
		switch {
		case s.Take("read", "only"):
			modes["read_only"] = "on"
		case s.Take("read", "write"):
			modes["read_only"] = "off"
		case s.Take("deferrable"), s.Take("not", "deferrable"): // it matters to serializable transactions only
		default:
			i := slices.IndexFunc(isolationLevels, func(level string) bool { return s.Take(strings.Fields("isolation level " + level)...) })
			if more = i >= 0; more {
				modes["isolation"] = isolationLevels[i]
			}
		}
	}
	return func(c *conn) error {
		for name, value := range modes {
			if err := c.set(prefix+name, value, local); err != nil {
				return err
			}
		}
		return nil
	}
}

func readCommit(s *pglex.Scanner) *command {
	skipNoise(s)
	return &command{run: (*conn).commit, endsFailure: true}
}

func readRollback(s *pglex.Scanner) *command {
	cmd := &command{run: (*conn).rollBack}
	if skipNoise(s); s.Take("to") {
		s.Take("savepoint")
		cmd = named(s, "ROLLBACK", (*conn).rollBackTo)
	}
	if cmd != nil {
		cmd.endsFailure = true
	}
	return cmd
}

// readSettingName returns "" if none follows.
func readSettingName(s *pglex.Scanner) string {
	switch {
	case s.Take("time", "zone"):
		return "timezone"
	case s.Take("transaction", "isolation", "level"):
		return "transaction_isolation"
	case s.Take("session", "authorization"):
		return "session_authorization"
	case s.Take("names"):
		return "client_encoding"
	case s.Take("schema"):
		return "search_path"
	case !s.Token.IsName():
		return ""
	}
	name := s.Next().Text
	if s.Take(".") {
		name += "." + s.Next().Text
	}
	return strings.ToLower(name)
}

func readSet(s *pglex.Scanner) *command {
	if s.Take("session", "characteristics", "as", "transaction") {
		return tagged("SET", readModes(s, "default_transaction_", false))
	}
	if ahead := *s; !ahead.Take("session", "authorization") {
		s.Take("session")
	}
	local := s.Take("local")
	if s.Take("transaction") {
		return tagged("SET", readModes(s, "transaction_", true))
	}
	name := readSettingName(s)
	if _ = s.Take("to") || s.Take("="); name == "" {
		return nil
	}
	if s.Take("default") || name == "timezone" && s.Take("local") || name == "role" && s.Take("none") {
		return tagged("SET", func(c *conn) error { return c.reset(name, local) })
	}
	if name == "timezone" && s.Take("interval") {
		return readZoneInterval(s, local)
	}
	var parts []string
	for more := true; more && len(parts) <= maxSettingBytes; more = s.Take(",") {
		sign := ""
		if s.Take("-") {
			sign = "-"
		} else {
			s.Take("+")
		}
		if !s.Token.IsValue() {
			return nil
		}
		parts = append(parts, sign+s.Next().Text)
	}
	return tagged("SET", func(c *conn) error { return c.set(name, strings.Join(parts, ", "), local) })
}

func readReset(s *pglex.Scanner) *command {
	name := readSettingName(s)
	if name == "" {
		return nil
	}
	return tagged("RESET", func(c *conn) error { return c.reset(name, false) })
}

// settingShown returns the name of the setting that a SHOW asks for, or "" if the statement is Muster's.
func (c *conn) settingShown(s pglex.Scanner) string {
	s.Next()
	name := readSettingName(&s)
	if _, known := c.initial.values[name]; s.Token.Kind != pglex.End || !known && name != "all" {
		return ""
	}
	return name
}

func readDiscard(s *pglex.Scanner) *command {
	if s.Take("plans") || s.Take("sequences") || s.Take("temp") || s.Take("temporary") { // there are none
		return tagged("DISCARD", func(*conn) error { return nil })
	}
	if !s.Take("all") {
		return nil
	}
	return tagged("DISCARD ALL", func(c *conn) error {
		c.closePortals()
		c.closeStatements()
		return c.reset("all", false)
	})
}

func (c *conn) closeStatements() {
	for name := range c.statements {
		if name != "" {
			c.closeStatement(name)
		}
	}
}

func readDeallocate(s *pglex.Scanner) *command {
	if s.Take("prepare"); s.Take("all") {
		return tagged("DEALLOCATE ALL", func(c *conn) error { c.closeStatements(); return nil })
	}
	return named(s, "DEALLOCATE", func(c *conn, name string) error {
		if c.statements[name] == nil {
			return errNoStatement(name)
		}
		c.closeStatement(name)
		return nil
	})
}

func readClose(s *pglex.Scanner) *command {
	if s.Take("all") {
		return tagged("CLOSE CURSOR ALL", func(c *conn) error { c.closePortals(); return nil })
	}
	return named(s, "CLOSE CURSOR", func(c *conn, name string) error {
		if c.portals[name] == nil {
			return errNoPortal(name)
		}
		c.closePortal(name)
		return nil
	})
}
