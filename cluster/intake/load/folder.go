package load

import (
	"context"
	"iter"
	"maps"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Local folders and buckets share these rules, which are those of Hive, Spark, DuckDB and pyarrow.

// logFolders are where Delta Lake, Hudi and Iceberg record which files of a table are current.
var logFolders = []string{"_delta_log", ".hoodie", "metadata"}

var logFile = regexp.MustCompile(`(^|/)(_delta_log/|\.hoodie/|metadata/[^/]*\.metadata\.json)`)

// tableOfLog returns the folder of the table whose log has a file.
func tableOfLog(file string) (table string, isLog bool) {
	at := logFile.FindStringIndex(file)
	if at == nil {
		return "", false
	}
	return path.Clean(file[:at[0]]), true
}

// tableFolder climbs out of partitions, and out of Iceberg's folder of data.
func tableFolder(dir string) string {
	dir = path.Clean(dir)
	for strings.Contains(path.Base(dir), "=") || path.Base(dir) == "data" {
		dir = path.Dir(dir)
	}
	return dir
}

// addMatch extracts Hive partition values from a file's path below folder, and refuses a file of a table with a transaction log.
// part is the file's name in in.parts.
func (in *input) addMatch(part, folder, file string, hasLog func(dir string) bool) error {
	for dir, top := file, tableFolder(folder); dir != top && dir != path.Dir(dir); {
		dir = path.Dir(dir)
		if hasLog(dir) {
			return diag.New(diag.Invalid, in.name.At, "%s is a table of Delta Lake, Iceberg or Hudi, whose files also hold deleted and replaced rows; nothing was changed", dir).
				WithHint("export its current rows to Parquet with a tool that reads the table's log, such as DuckDB or Spark, and load those")
		}
	}
	for name, value := range partitionsIn(strings.TrimPrefix(path.Dir(file), path.Clean(folder))) {
		in.partition(name).Values[part] = value
	}
	return nil
}

func (in *input) hasFolders() bool { return in.parts != nil || in.copy == nil && !in.isStream() }

func (in *input) hasPartition(name string) bool {
	return slices.ContainsFunc(in.partitions, func(p tabular.Partition) bool { return p.Name == name })
}

// partitionsIn yields the names and values of the folders of a path. Null is the empty text.
func partitionsIn(folders string) iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		for dir := range strings.SplitSeq(folders, "/") {
			name, value, isPartition := strings.Cut(dir, "=")
			if value == "__HIVE_DEFAULT_PARTITION__" || value == "NULL" {
				value = ""
			}
			if isPartition && name != "" && !yield(unescaped(name), unescaped(value)) {
				return
			}
		}
	}
}

func unescaped(text string) string {
	if plain, err := url.PathUnescape(text); err == nil && utf8.ValidString(plain) {
		return plain
	}
	return strings.ToValidUTF8(text, "\uFFFD")
}

func (in *input) partition(name string) tabular.Partition {
	if i := slices.IndexFunc(in.partitions, func(p tabular.Partition) bool { return p.Name == name }); i >= 0 {
		return in.partitions[i]
	}
	added := tabular.Partition{Name: name, Values: map[string]string{}}
	in.partitions = append(in.partitions, added)
	return added
}

// placePartitions decides which partition columns are stored although the mapping does not name them: all with *, and otherwise those
// by which the path chooses among events. It omits those that the target cannot store, so that a folder name never fails a load.
func (l *loader) placePartitions(ctx context.Context, sch *schema.Schema) {
	for _, p := range l.file.onlyInPaths {
		tellsEventsApart := l.hasEvents && !l.storesAll() &&
			slices.ContainsFunc(l.Stmt.Files(), func(file *ast.Literal) bool { return choosesPartition(file.Text, p.Name) })
		if !l.takesAllColumns() && !tellsEventsApart {
			continue
		}
		if assigned(p.Name, l.Stmt) != nil || slices.Contains(columnsIn(l.Stmt.Map), p.Name) {
			continue
		}
		name, why := l.tryPartition(ctx, sch, p)
		if why == "" && !l.takesAllColumns() {
			if assigns(l.Stmt, name) {
				continue
			}
			l.mapping.assign(name, p.Name)
		}
		if why == "" {
			l.partitions = append(l.partitions, diff.Partition{Name: name, Value: l.commonValue(p), Values: distinctValues(p), IsWhole: l.isWholeTable(p)})
			continue
		}
		if tellsEventsApart {
			l.leftOutFolders = append(l.leftOutFolders, p.Name)
		}
		l.mapping.unplaced = append(l.mapping.unplaced, p.Name)
		l.report.note("left out: " + phrase.Name(p.Name) + " of the paths; " + why)
	}
}

// commonValue returns the value that the paths of all files have, or nothing.
func (l *loader) commonValue(p tabular.Partition) string {
	values := slices.Compact(slices.Collect(maps.Values(p.Values)))
	if len(values) != 1 || len(p.Values) < len(l.file.parts) {
		return ""
	}
	return values[0]
}

// isWholeTable computes diff.Partition.IsWhole.
func (l *loader) isWholeTable(p tabular.Partition) bool {
	takesAll := func(file *ast.Literal) bool { return !choosesPartition(file.Text, p.Name) }
	return l.commonValue(p) == "" && slices.ContainsFunc(l.Stmt.Files(), takesAll)
}

func distinctValues(p tabular.Partition) []string {
	return slices.Compact(slices.Sorted(maps.Values(p.Values)))
}

// choosesPartition says whether a path as it is written names values of a column, as store=a and store=[ab] do.
func choosesPartition(written, column string) bool {
	for name, value := range partitionsIn(written) {
		if strings.EqualFold(name, column) && !strings.ContainsAny(value, "*?") {
			return true
		}
	}
	return false
}

// tryPartition maps one dry-run row for each partition value. It returns the destination field, or the reason why there is none.
func (l *loader) tryPartition(ctx context.Context, sch *schema.Schema, p tabular.Partition) (name, why string) {
	keys := keyFields(sch, l.Stmt.Target.Name)
	if l.hasEvents && p.Name == "event_id" {
		return "", "all rows of a file would have one id"
	}
	if l.Stmt.Target.Name == bind.ContactsTable && strings.EqualFold(p.Name, "created_at") {
		return "", "it may be the day of the export, which would bring erased and merged contacts back"
	}
	stmt := &ast.CopyFrom{Target: l.Stmt.Target, File: l.Stmt.File, Star: true}
	for _, key := range keys {
		filler := &ast.Call{Fn: ast.Ident{Name: "row_number"}}
		if key == p.Name {
			return key, ""
		}
		if key == "time" && l.hasEvents {
			filler.Fn.Name = "now"
		}
		stmt.Map = append(stmt.Map, ast.Assign{Name: ast.Name{Parts: []ast.Ident{{Name: key}}}, X: filler})
	}
	options := func(*schema.Schema) bind.Options { return bind.Options{Clock: time.Now().UnixMilli()} }
	rows := ingest.NewImport(ingest.Config{Stmt: stmt, Dialect: l.mapping.options.Dialect, Options: options}, sch)
	drafted, err := rows.Draft(ctx, p.Batch())
	switch {
	case err != nil:
		return "", messageOf(err)
	case len(drafted.Rejected) > 0:
		return "", drafted.Rejected[0].Reason
	case len(rows.Plan().Renamed) > 0:
		return rows.Plan().Renamed[0].Name, ""
	}
	return p.Name, ""
}
