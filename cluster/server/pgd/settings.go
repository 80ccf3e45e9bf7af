package pgd

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

const maxSettingBytes = 1 << 10

// settings are never changed, only replaced, so a copy is a state to go back to.
type settings struct {
	values map[string]string // by their names in lower case

	// These follow from the values.
	timeout time.Duration
	demand  consistency.Demand
	quiet   int
	dialect ast.Dialect
	zone    *calendar.Zone
}

// How much client_min_messages leaves out.
const (
	quietNotices = 1 + iota
	quietWarnings
)

// layers are the settings that hold now, and those that are left when the transaction ends.
type layers struct{ settings, lasting settings }

// sessionToken is shown as a setting. It is no part of settings, as nothing that was read or written can be taken back.
const sessionToken = "muster.session"

// dialectSetting is empty until the connection, its token or user, or the server chooses a dialect. The connection speaks postgresql then.
const dialectSetting = "muster.dialect"

// By these settings a client declares that it can do without what Muster lacks. A token or user has options of the same names.
const (
	commitEachWriteSetting = "muster.commit_each_write"
	ignoreLocksSetting     = "muster.ignore_locks"
)

// declaring returns how a client makes one of the declarations.
func declaring(setting string) string {
	option := strings.TrimPrefix(setting, "muster.")
	return "SET " + setting + " = on, or connect with options='-c " + setting + "=on', or with a token or user that has WITH (" + option + " = true)"
}

func (s settings) isOn(name string) bool { return s.values[name] == "on" }

func switchText(on bool) string {
	if on {
		return "on"
	}
	return "off"
}

func (s settings) readOnly() bool {
	return cmp.Or(s.values["transaction_read_only"], s.values["default_transaction_read_only"]) == "on"
}

const readCommitted = "read committed"

// asksForIsolation says whether the client counts on repeatable reads, and so on an error if another has changed what it writes.
func (s settings) asksForIsolation() bool {
	return !strings.HasPrefix(cmp.Or(s.values["transaction_isolation"], s.values["default_transaction_isolation"]), "read")
}

// with returns the settings with a value that has been checked.
func (s settings) with(name, value string) settings {
	s.values = maps.Clone(s.values)
	s.values[strings.Clone(name)] = value // the name is a part of a text that may be long
	s.timeout, _ = parseTimeout(s.values["statement_timeout"])
	s.demand, _ = consistency.Parse(s.values["muster.consistency"], "")
	s.dialect, _ = ast.DialectNamed(cmp.Or(s.values[dialectSetting], ast.PostgreSQL.String()))
	s.zone = calendar.Find(s.values["timezone"])
	s.quiet = map[string]int{"warning": quietNotices, "error": quietWarnings}[s.values["client_min_messages"]]
	return s
}

// setting is one that exists. accept returns the value as it is kept; it is nil if the setting cannot be changed.
type setting struct {
	initial string
	accept  func(c *conn, value string) (string, error)
}

// knownSettings is filled by init, as the functions lead back to it.
var knownSettings map[string]setting

func init() {
	knownSettings = map[string]setting{
		"application_name": {"", func(_ *conn, value string) (string, error) { return field(value), nil }},
		// Floats are always written with the digits that read back exactly, and no statement waits for a lock.
		"extra_float_digits": {"1", acceptFloatDigits}, "lock_timeout": {"0", acceptTimeout},
		"statement_timeout":                   {"0", acceptTimeout},
		"idle_in_transaction_session_timeout": {"0", acceptIdleTimeout},
		"client_min_messages":                 {"notice", acceptLevel},
		"client_encoding":                     {"UTF8", acceptEncoding},
		"datestyle":                           {"ISO, MDY", acceptDateStyle},
		"intervalstyle":                       {"postgres", acceptIntervalStyle},
		"timezone":                            {"UTC", acceptZone},
		"search_path":                         {`"$user", public`, acceptSearchPath},
		"default_transaction_read_only":       {"off", acceptSwitch}, "transaction_read_only": {"", acceptSwitch},
		"default_transaction_isolation": {readCommitted, acceptIsolation}, "transaction_isolation": {"", acceptIsolation},
		"role": {"none", refuseRole}, "session_authorization": {"", refuseRole},
		"muster.consistency": {"linearizable", acceptConsistency}, sessionToken: {"", acceptToken}, dialectSetting: {"", acceptDialect},
		commitEachWriteSetting: {"off", acceptSwitch}, ignoreLocksSetting: {"off", acceptSwitch},

		"server_version": {}, "server_version_num": {initial: "150000"}, "server_encoding": {initial: "UTF8"},
		"standard_conforming_strings": {initial: "on"}, "integer_datetimes": {initial: "on"}, "is_superuser": {initial: "off"}, "in_hot_standby": {initial: "off"},
		"lc_collate": {initial: "C"}, "lc_ctype": {initial: "C"}, "bytea_output": {initial: "hex"}, "jit": {initial: "off"}, "synchronous_commit": {initial: "on"},
		"max_identifier_length": {initial: "255"}, "max_index_keys": {initial: "32"},
	}
}

// spellings has the names that PostgreSQL writes with capitals.
var spellings = map[string]string{"datestyle": "DateStyle", "intervalstyle": "IntervalStyle", "timezone": "TimeZone"}

// reportedSettings are those of which a client is told, at the start and when they change.
var reportedSettings = []string{
	"application_name", "client_encoding", "datestyle", "default_transaction_read_only", "in_hot_standby", "integer_datetimes", "intervalstyle", "is_superuser",
	"server_encoding", "server_version", "session_authorization", "standard_conforming_strings", "timezone",
}

func (c *conn) reportSettings() {
	for _, name := range reportedSettings {
		if told, ok := c.reported[name]; !ok || told != c.settings.values[name] {
			c.reported[name] = c.settings.values[name]
			c.send(&pgproto3.ParameterStatus{Name: cmp.Or(spellings[name], name), Value: c.reported[name]})
		}
	}
}

// firstSettings takes those of the startup message.
func (c *conn) firstSettings(parameters map[string]string) error {
	values := map[string]string{}
	for name, s := range knownSettings {
		values[name] = s.initial
	}
	// Tools choose their catalog queries by the version.
	values["server_version"], values["session_authorization"] = strings.TrimSpace("15.0 (Muster "+c.server.cfg.Version)+")", field(c.user)
	login := c.session.Limits()
	values[dialectSetting] = cmp.Or(login.Dialect, c.server.cfg.Dialect)
	values[commitEachWriteSetting] = switchText(login.CommitEachWrite)
	values[ignoreLocksSetting] = switchText(login.IgnoreLocks)
	c.settings = settings{values: values}.with("timezone", c.baseZone.Name())
	c.lasting = c.settings
	if err := readOptions(parameters); err != nil {
		return err
	}
	zone := c.baseZone.Name()
	for _, name := range slices.Sorted(maps.Keys(parameters)) {
		if strings.EqualFold(name, "timezone") {
			zone = parameters[name]
		} else if name != "user" && name != "database" {
			if err := c.set(name, parameters[name], false); err != nil {
				return err
			}
		}
	}
	c.firstZone(zone) // only now is the dialect known
	c.initial, c.before = c.settings, c.lasting
	return nil
}

// readOptions replaces the parameter options, which has settings as on a command line, by these.
func readOptions(parameters map[string]string) error {
	const escapedBlank = "\x00"
	options := strings.Fields(strings.NewReplacer(`\\`, `\`, `\ `, escapedBlank).Replace(parameters["options"]))
	delete(parameters, "options")
	for i := 0; i < len(options); i++ {
		option, flagged := strings.CutPrefix(options[i], "-c")
		if !flagged {
			option, flagged = strings.CutPrefix(option, "--")
		}
		if option == "" && i+1 < len(options) {
			i++
			option = options[i]
		}
		name, value, valued := strings.Cut(strings.ReplaceAll(option, escapedBlank, " "), "=")
		if !flagged || !valued || name == "user" || name == "database" {
			return invalid("the option %.64q cannot be read", option).WithHint("write -c name=value")
		}
		parameters[strings.ReplaceAll(name, "-", "_")] = value
	}
	return nil
}

func (c *conn) allSettings() map[string]string {
	all := maps.Clone(c.settings.values)
	all[dialectSetting] = c.settings.dialect.String()
	all["transaction_isolation"] = readCommitted // whatever was asked for
	all["default_transaction_isolation"] = readCommitted
	all[sessionToken], all["transaction_read_only"] = c.seen.String(), cmp.Or(all["transaction_read_only"], all["default_transaction_read_only"])
	return all
}

func errNoSetting(name string) error {
	return diag.New(diag.Name, diag.Span{}, "there is no setting %.64q", name).WithHint("SHOW ALL lists those there are")
}

// set changes a setting; if it is local, until the transaction ends.
func (c *conn) set(name, value string, local bool) (err error) {
	name = strings.ToLower(name)
	s, known := knownSettings[name]
	switch {
	case !known:
		return errNoSetting(name)
	case len(value) > maxSettingBytes:
		return diag.New(diag.Limit, diag.Span{}, "the value of a setting has at most %d bytes", maxSettingBytes)
	case s.accept == nil && strings.EqualFold(value, c.settings.values[name]):
		return nil
	case s.accept == nil:
		return unsupported("%s is always %s", name, c.settings.values[name])
	}
	if value, err = s.accept(c, strings.Clone(value)); err == nil {
		c.store(name, value, local || name == "transaction_read_only" || name == "transaction_isolation")
	}
	return err
}

func (c *conn) store(name, value string, local bool) {
	if c.settings = c.settings.with(name, value); !local {
		c.lasting = c.lasting.with(name, value)
	}
}

// reset gives a setting, or all, the value that it had at the start.
func (c *conn) reset(name string, local bool) error {
	if name == "all" {
		c.layers = layers{c.initial.with("transaction_read_only", c.settings.values["transaction_read_only"]), c.initial}
		return nil
	}
	value, known := c.initial.values[name]
	if !known {
		return errNoSetting(name)
	}
	c.store(name, value, local)
	return nil
}

func parseTimeout(value string) (time.Duration, bool) {
	digits := strings.TrimRight(value, "abcdefghijklmnopqrstuvwxyz ")
	n, err := strconv.ParseUint(digits, 10, 31)
	unit := map[string]time.Duration{"": time.Millisecond, "ms": time.Millisecond, "s": time.Second, "min": time.Minute, "h": time.Hour}[strings.TrimSpace(value[len(digits):])]
	const longest = 25 * 24 * time.Hour
	if err != nil || unit == 0 || time.Duration(n) > longest/unit {
		return 0, false
	}
	return time.Duration(n) * unit, true
}

func acceptTimeout(_ *conn, value string) (string, error) {
	if _, ok := parseTimeout(value); !ok {
		return "", invalid("%.64q is no time of up to 25 days", value).WithHint("write milliseconds, or a whole number with ms, s, min or h")
	}
	return value, nil
}

func acceptIdleTimeout(c *conn, value string) (string, error) {
	if limit, _ := parseTimeout(value); limit > 0 {
		c.warn("", diag.Warning{Msg: "an idle transaction holds nothing, and is not ended"})
	}
	return acceptTimeout(c, value)
}

func acceptFloatDigits(c *conn, value string) (string, error) {
	digits, err := strconv.Atoi(value)
	if err != nil {
		return "", invalid("extra_float_digits is a whole number, not %.64q", value)
	}
	if digits < 1 {
		c.warn("", diag.Warning{Msg: "a float is always written with the shortest digits that read back as the same number"})
	}
	return value, nil
}

func acceptLevel(_ *conn, value string) (string, error) {
	if value = strings.ToLower(value); !slices.Contains([]string{"debug", "log", "notice", "warning", "error"}, strings.TrimRight(value, "12345")) {
		return "", invalid("client_min_messages is notice, warning or error, not %.64q", value)
	}
	return value, nil
}

// acceptEncoding also takes SQL_ASCII, which asks for the bytes as they are. psql sends it where no locale is set.
func acceptEncoding(_ *conn, value string) (string, error) {
	switch strings.NewReplacer("-", "", "_", "", "'", "").Replace(strings.ToUpper(value)) {
	case "UTF8", "UNICODE":
		return "UTF8", nil
	case "SQLASCII":
		return "SQL_ASCII", nil
	}
	return "", unsupported("texts travel as UTF8, not as %.64s", value).WithHint("set client_encoding, or PGCLIENTENCODING, to UTF8")
}

// acceptDateStyle lets the order of day and month pass, as no date is read that has need of it.
func acceptDateStyle(_ *conn, value string) (string, error) {
	for word := range strings.FieldsSeq(strings.ReplaceAll(strings.ToUpper(value), ",", " ")) {
		if !slices.Contains([]string{"ISO", "MDY", "DMY", "YMD"}, word) {
			return "", unsupported("dates are written as ISO, not as %.64s", value)
		}
	}
	return "ISO, MDY", nil
}

const isoIntervals = "iso_8601"

func acceptIntervalStyle(_ *conn, value string) (string, error) {
	value = strings.ToLower(value)
	if value != "postgres" && value != isoIntervals {
		return "", unsupported("intervals are not written as %.64s", value).WithHint("set intervalstyle to postgres or %s", isoIntervals)
	}
	return value, nil
}

func acceptSearchPath(c *conn, value string) (string, error) {
	for name := range strings.SplitSeq(value, ",") {
		if name = strings.Trim(name, `" `); !slices.Contains([]string{"public", "$user", "pg_catalog", ""}, name) {
			c.warn("", diag.Warning{Msg: "a table without a schema is always one of public, not of " + phrase.Short(name), Hint: "write a segment as segments.name"})
			break
		}
	}
	return value, nil
}

func acceptSwitch(_ *conn, value string) (string, error) {
	on, err := scalar.ParseBool(value)
	if err != nil {
		return "", invalid("the setting is on or off, not %.64q", value)
	}
	return switchText(on), nil
}

func acceptIsolation(c *conn, value string) (string, error) {
	if value = strings.ToLower(value); !slices.Contains(isolationLevels, value) {
		return "", invalid("there is no isolation level %.64q", value)
	}
	if !strings.HasPrefix(value, "read") {
		c.warn("", diag.Warning{Msg: "the isolation level stays read committed: each statement sees the writes that were made before it began"})
	}
	return value, nil
}

func refuseRole(*conn, string) (string, error) {
	return "", unsupported("a connection cannot change its role").WithHint("connect with the token or the user whose roles are to hold")
}

func acceptConsistency(_ *conn, value string) (string, error) {
	_, err := consistency.Parse(value, "")
	return value, err
}

func acceptDialect(_ *conn, value string) (string, error) {
	dialect, ok := ast.DialectNamed(value)
	if !ok {
		return "", invalid("%s is postgresql or muster, not %.64q", dialectSetting, value)
	}
	return dialect.String(), nil
}

func acceptToken(c *conn, value string) (string, error) {
	token, err := consistency.ParseToken(value)
	if err == nil {
		c.seen.Join(token)
	}
	return "", err
}
