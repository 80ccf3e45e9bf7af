package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/intake/load/internal/pgsource"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// A database or a bucket is read to its end into a temporary file before the load begins. So a source that fails halfway changes nothing,
// the rows can be read twice, and the database's transaction does not wait for Muster.

const bucketScheme = "s3://"

func isRemote(name *ast.Literal) bool {
	return pgsource.IsURL(name.Text) || strings.HasPrefix(name.Text, bucketScheme)
}

func optionOf(stmt *ast.CopyFrom, name string) *ast.Option {
	if i := slices.IndexFunc(stmt.Options, func(o ast.Option) bool { return o.Key.Name == name }); i >= 0 {
		return &stmt.Options[i]
	}
	return nil
}

// inputOf finds the files of a COPY, or fetches its rows. The input's name has no password.
func inputOf(ctx context.Context, cfg Config) (_ *input, err error) {
	stmt := cfg.Stmt
	name := stmt.File
	query := optionOf(stmt, ast.OptionQuery)
	switch {
	case len(stmt.MoreFiles) > 0 && slices.ContainsFunc(stmt.Files(), isRemote):
		return nil, diag.New(diag.Invalid, stmt.MoreFiles[0].At, "a database or a bucket is the only source of its COPY").WithHint("name a prefix or a pattern, or use UNION ALL")
	case pgsource.IsURL(name.Text) != (query != nil):
		return nil, diag.New(diag.Invalid, name.At, "the option query and a connection string go together").
			WithHint("write FROM 'postgresql://USER@HOST/DATABASE' WITH (query = 'SELECT * FROM customers')")
	case !isRemote(name):
		in := &input{name: name}
		return in, in.findFiles(stmt)
	}
	in := &input{name: &ast.Literal{Kind: ast.LitText, Text: diag.MaskPasswords(name.Text), At: name.At}}
	in.copy, err = temporaryFile()
	switch {
	case err != nil:
	case query != nil:
		err = in.fetchQuery(ctx, cfg, query.Value)
	default:
		err = in.fetchObjects(ctx)
	}
	if err == nil {
		return in, nil
	}
	in.close()
	if ctx.Err() != nil {
		return nil, diag.New(diag.Canceled, diag.Span{}, "the load was interrupted; nothing was changed")
	}
	if errors.As(err, new(*diag.Error)) || errors.As(err, new(*client.ServerError)) || isUnreachable(err) {
		return nil, err
	}
	return nil, diag.New(diag.Invalid, name.At, "the source cannot be read, and nothing was changed: %s", diag.MaskPasswords(err.Error()))
}

func (in *input) fetchQuery(ctx context.Context, cfg Config, text string) error {
	bounds, err := boundsOf(ctx, cfg)
	if err != nil {
		return err
	}
	deletes := len(bounds) > 0 || optionOf(cfg.Stmt, ast.OptionDeleteMissing) != nil
	query := pgsource.Query{Location: cfg.Stmt.File.Text, Text: text, Bounds: bounds, Complete: deletes}
	in.query = text
	in.database, err = pgsource.Export(ctx, query, in.copy, func(rows int64) { cfg.Progress.Update(rows, 0, 0) })
	if err != nil {
		return err
	}
	in.size, err = in.copy.Seek(0, io.SeekCurrent)
	return err
}

func boundsOf(ctx context.Context, cfg Config) ([]string, error) {
	opt, err := readOptions(cfg.Stmt.Options)
	if err != nil || opt.ofEvents == nil || cfg.Base == "" {
		return nil, err
	}
	sch, err := cfg.Client.Schema(ctx, cfg.Base)
	if err != nil {
		return nil, err
	}
	zone, err := bind.Zone(sch)
	if err != nil {
		return nil, err
	}
	return diff.Bounds(cfg.Stmt, sch, cmp.Or(opt.Dialect.Zone, zone), cfg.optionsAtStart())
}

// startsLoosely says whether the statement and its query each compute the start of a range.
func (l *loader) startsLoosely() bool {
	since := optionOf(l.Stmt, ast.OptionReplaceSince)
	return l.file.query != "" && !l.file.database.HasBounds && since != nil && since.X != nil
}

// noteZones warns about zoneless timestamps that the source database would interpret differently.
func (l *loader) noteZones() {
	database := l.file.database
	sch := l.mapping.rows.Schema()
	for _, column := range database.LocalTimes {
		if l.mapping.rows.UsesBaseZone(column) && !sameClocks(database.Zone, sch) {
			l.report.note(fmt.Sprintf("column %s has no time zone, and was read in that of the base; the database has %s, and if the times do too, say timezone = %s",
				phrase.Name(column), database.Zone, phrase.Text(database.Zone)))
		}
	}
}

// sameClocks compares a zone with that of a base in summer and in winter, because one zone has several names.
func sameClocks(name string, sch *schema.Schema) bool {
	zone, unknown := calendar.OfBase(name)
	base, err := bind.Zone(sch)
	now := time.Now().UnixMilli()
	earlier := now - 182*calendar.Day
	return unknown == nil && err == nil && zone.Offset(now) == base.Offset(now) && zone.Offset(earlier) == base.Offset(earlier)
}

func (in *input) fetchObjects(ctx context.Context) error {
	bucket, pattern, _ := strings.Cut(strings.TrimPrefix(in.name.Text, bucketScheme), "/")
	if bucket == "" || strings.ContainsAny(bucket, ":@?#") {
		return errors.New("write s3://BUCKET/PREFIX; the endpoint and the keys come from AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
	if strings.Contains(pattern, "**") {
		return errors.New("a pattern has *, ? or [a-z] within names; a folder stands for all files below it")
	}
	prefix := pattern[:strings.IndexAny(pattern+"*", "*?[")]
	folder := pattern
	if prefix != pattern {
		folder = path.Dir(prefix)
	}
	tables := map[string]bool{}
	noteTable := func(key string) bool {
		if table, isLog := tableOfLog(key); isLog {
			tables[table] = true
		}
		return false
	}
	// A table's log may lie beside the prefix, where the keys need not allow listing.
	for _, log := range logFolders {
		_, _ = backup.Download(ctx, bucket, path.Join(tableFolder(folder), log)+"/", noteTable, in.copy)
	}
	named := map[string]bool{} // also those of zero bytes, which Download leaves out
	isWanted := func(key string) bool {
		noteTable(key)
		named[key] = namesObject(pattern, key)
		return named[key]
	}
	objects, err := backup.Download(ctx, bucket, prefix, isWanted, in.copy)
	if err != nil {
		return err
	}
	if len(objects) == 0 {
		return errors.New("there is no such file, and no folder with files; a part of a name needs a *, and names that begin with ., _ or ~$ are passed over")
	}
	in.objects = map[string]backup.Downloaded{}
	for _, o := range objects {
		name := bucketScheme + bucket + "/" + o.Key
		if o.Key != pattern {
			if err := in.addMatch(name, folder, o.Key, func(dir string) bool { return tables[dir] }); err != nil {
				return err
			}
		}
		in.objects[name] = o
		in.parts = append(in.parts, name)
		delete(named, o.Key)
	}
	for key, isNamed := range named {
		if isNamed && !strings.HasSuffix(key, "/") { // such a key only marks a folder
			in.zeroBytes = append(in.zeroBytes, bucketScheme+bucket+"/"+key)
		}
	}
	sortParts(in.parts)
	return nil
}

// namesObject says whether a file, a folder or a pattern stands for a key, by the rules of local files.
func namesObject(pattern, key string) bool {
	patterns := strings.FieldsFunc(pattern, func(c rune) bool { return c == '/' })
	names := strings.Split(key, "/")
	for i, name := range names {
		wanted := "*"
		if i < len(patterns) {
			wanted = patterns[i]
		}
		matches, _ := path.Match(wanted, name)
		if name != wanted && (!matches || name != "" && isHidden(name) && !isHidden(wanted)) {
			return false
		}
	}
	return len(names) >= len(patterns)
}
