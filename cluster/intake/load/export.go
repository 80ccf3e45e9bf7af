package load

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/ipc"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
)

// Export runs COPY (SELECT …) TO 'file' and returns the row count. The file appears under its name only when complete. The server
// encodes CSV and NDJSON, because it can use all its cores. Other formats and spreadsheet CSV are encoded here from an Arrow
// stream. stmt is the tree of written.
func Export(ctx context.Context, c *client.Client, written client.Statement, stmt *ast.CopyTo) (rows int64, warnings []string, err error) {
	format, _ := tabular.FormatOf(stmt.File.Text)
	zone, err := exportZone(stmt, written.Timezone)
	if err != nil {
		return 0, nil, err
	}
	if zone != nil {
		written.Timezone = zone.Name()
	}
	sheet, err := sheetOf(ctx, c, written.Base, stmt, format, zone)
	if err != nil {
		return 0, nil, err
	}
	codec, err := codecOf(stmt, format)
	if err != nil {
		return 0, nil, err
	}
	wire := "arrow"
	if sheet == nil && (format == tabular.CSV || format == tabular.NDJSON) {
		wire = format.String()
	}
	written.Text, err = copiedQuery(written.Text, stmt)
	if err != nil {
		return 0, nil, err
	}
	answer, err := c.Ask(ctx, written, wire)
	if err != nil {
		return 0, nil, err
	}
	defer answer.Body.Close()
	rows, guard, err := exportAnswer(answer, stmt, format, sheet, codec)
	warnings = slices.Concat(answer.Warnings(), answer.ExportWarnings(), guard.Warnings())
	if sheet != nil && sheet.Excel {
		warnings = WithoutUTCWarning(warnings)
	}
	return rows, warnings, err
}

// WithoutUTCWarning returns the warnings of an export whose timestamps the client writes in a zone itself.
func WithoutUTCWarning(warnings []string) []string {
	return slices.DeleteFunc(slices.Clone(warnings), func(w string) bool { return strings.Contains(w, protocol.ExportedInUTC) })
}

const optionTimezone = "timezone"

// exportZone returns the zone of the option timezone, or else that of the session. It returns nil without either.
func exportZone(stmt *ast.CopyTo, ofSession string) (*calendar.Zone, error) {
	for _, o := range stmt.Options {
		if o.Key.Name == optionTimezone {
			return ZoneNamed(o.Value, o.At)
		}
	}
	if ofSession == "" {
		return nil, nil
	}
	return ZoneNamed(ofSession, diag.Span{})
}

// ZoneNamed returns the zone that an export's option timezone names.
func ZoneNamed(name string, at diag.Span) (*calendar.Zone, error) {
	zone, err := calendar.Load(name)
	if err != nil {
		return nil, diag.New(diag.Invalid, at, "timezone: %v", err).WithHint("name a zone such as 'Europe/Berlin', or an offset such as '-05:00'")
	}
	return zone, nil
}

// copiedQuery returns the query of COPY (query) TO 'file' as it was written. Its printed tree would have Muster's meaning.
func copiedQuery(text string, stmt *ast.CopyTo) (string, error) {
	tokens, err := lex.All(text[:stmt.File.At.Start])
	if err != nil {
		return "", err
	}
	const before, after = 2, 3 // COPY and the parenthesis; the parenthesis, TO and the end
	query := tokens[before : len(tokens)-after]
	return text[query[0].Start:query[len(query)-1].End], nil
}

// exportAnswer writes the file. A CSV has a guard against formulas unless the option excel is given.
func exportAnswer(answer *client.Answer, stmt *ast.CopyTo, format tabular.Format, sheet *rowtext.Sheet, codec tabular.ParquetCodec) (rows int64, guard *tabular.Guard, err error) {
	isExact := slices.ContainsFunc(stmt.Options, func(o ast.Option) bool { return o.Key.Name == ast.OptionExcel })
	switch {
	case sheet != nil:
		sheet.Exact = isExact
		rows, err = exportRecords(answer, stmt.File, func(s *arrow.Schema) (*tabular.File, error) {
			f, err := tabular.CreateSheet(stmt.File.Text, sheet, s)
			if err == nil {
				guard = f.Guard
			}
			return f, err
		})
	case format == tabular.CSV:
		rows, err = exportText(stmt.File, func(w io.Writer) (int64, error) {
			if isExact {
				return copyCSV(w, answer)
			}
			guard = tabular.NewGuard(w, ',')
			return copyCSV(guard, answer)
		})
	case format == tabular.NDJSON:
		rows, err = exportText(stmt.File, func(w io.Writer) (int64, error) { return CopyLines(w, answer.Body) })
	case format == tabular.Parquet:
		rows, err = exportRecords(answer, stmt.File, func(s *arrow.Schema) (*tabular.File, error) { return tabular.CreateParquet(stmt.File.Text, codec, s) })
	default:
		rows, err = exportRecords(answer, stmt.File, func(s *arrow.Schema) (*tabular.File, error) { return tabular.Create(stmt.File.Text, tabular.Auto, s) })
	}
	return rows, guard, err
}

// codecOf returns that of the option compression, or else the default.
func codecOf(stmt *ast.CopyTo, format tabular.Format) (codec tabular.ParquetCodec, _ error) {
	for _, o := range stmt.Options {
		switch {
		case o.Key.Name != ast.OptionCompression:
		case format == tabular.Parquet:
			return tabular.ParquetCodecNamed(o.Value, o.At)
		default:
			return codec, diag.New(diag.Invalid, o.At, "compression is an option of .parquet, not of %s", stmt.File.Text).
				WithHint("to compress another file, add .gz or .zst to its name")
		}
	}
	return codec, nil
}

// sheetOf returns the CSV dialect that the options and file name select. It returns nil for default CSV and for other formats.
func sheetOf(ctx context.Context, c *client.Client, base string, stmt *ast.CopyTo, format tabular.Format, zone *calendar.Zone) (*rowtext.Sheet, error) {
	sheet := &rowtext.Sheet{}
	for _, o := range stmt.Options {
		if format != tabular.CSV && o.Key.Name != optionTimezone && o.Key.Name != ast.OptionCompression {
			return nil, diag.New(diag.Invalid, o.At, "%s is an option of .csv, not of %s", o.Key.Name, stmt.File.Text).WithHint("name the file .csv, or leave WITH out")
		}
		if err := setSheet(sheet, o); err != nil {
			return nil, err
		}
	}
	if sheet.Delimiter == 0 && format == tabular.CSV && tabular.Tabbed(stmt.File.Text) {
		sheet.Delimiter = '\t'
	}
	if *sheet == (rowtext.Sheet{}) {
		return nil, nil
	}
	if !sheet.Excel {
		return sheet, nil
	}
	if zone != nil {
		sheet.Zone = zone
		return sheet, nil
	}
	sch, err := c.Schema(ctx, base)
	if err != nil {
		return nil, err
	}
	sheet.Zone, err = bind.Zone(sch)
	return sheet, err
}

func setSheet(sheet *rowtext.Sheet, o ast.Option) error {
	one := byte(0)
	if len(o.Value) == 1 {
		one = o.Value[0]
	}
	switch o.Key.Name {
	case ast.OptionExcel:
		on, err := strconv.ParseBool(o.Value)
		if err != nil {
			return diag.New(diag.Invalid, o.At, "excel is true or false, not %q", o.Value)
		}
		sheet.Excel = on
	case "delimiter":
		if strings.IndexByte(",;|\t", one) < 0 || one == 0 {
			return diag.New(diag.Invalid, o.At, "fields are separated by ',', ';', '|' or a tab, not by %q", o.Value)
		}
		sheet.Delimiter = one
	case "decimal":
		if one != '.' && one != ',' {
			return diag.New(diag.Invalid, o.At, "the decimal mark is '.' or ',', not %q", o.Value)
		}
		sheet.Decimal = one
	case "sets":
		if strings.IndexByte(rowtext.SetSeparators, one) < 0 {
			return diag.New(diag.Invalid, o.At, "the values of a SET are separated by ';', '|' or ',', not by %q", o.Value)
		}
		sheet.Sets = one
	}
	return nil
}

// exportText writes the output of copy to a file, atomically.
func exportText(name *ast.Literal, copy func(io.Writer) (int64, error)) (int64, error) {
	f, err := tabular.CreateBytes(name.Text)
	if err != nil {
		return 0, unwritable(name, err)
	}
	defer f.Abort()
	rows, err := copy(f)
	if err != nil {
		return 0, err
	}
	return rows, f.Commit()
}

// exportRecords converts an Arrow stream to a file, atomically.
func exportRecords(answer *client.Answer, name *ast.Literal, create func(*arrow.Schema) (*tabular.File, error)) (rows int64, err error) {
	r, err := ipc.NewReader(answer.Body)
	if err != nil {
		return 0, fmt.Errorf("the answer cannot be read: %w", err)
	}
	defer r.Release()
	f, err := create(r.Schema())
	if err != nil {
		return 0, unwritable(name, err)
	}
	defer f.Abort()
	for r.Next() {
		if err := f.Write(r.Record()); err != nil {
			return 0, err
		}
		rows += r.Record().NumRows()
	}
	if err := r.Err(); err != nil {
		return 0, cutOff(err)
	}
	return rows, f.Commit()
}

func cutOff(err error) error {
	return fmt.Errorf("the answer was cut off, nothing was written: %w", err)
}

// unwritable returns the error for a file that cannot be created, without exposing its temporary name.
func unwritable(name *ast.Literal, err error) error {
	if known, ok := errors.AsType[*diag.Error](err); ok {
		return known
	}
	var path *os.PathError
	if errors.As(err, &path) {
		return diag.New(diag.Invalid, name.At, "%s cannot be written: %v", name.Text, path.Err).
			WithHint("%s", unwritableHint(name))
	}
	return diag.New(diag.Invalid, name.At, "the file cannot be written: %v", err)
}

// unwritableHint says what to do about a file that cannot be created. COPY reads from buckets, so users expect it to write there too.
func unwritableHint(name *ast.Literal) string {
	if isRemote(name) {
		return "COPY writes only local files; write to one, and upload it"
	}
	return "name a file in a folder that exists and that you may write to"
}
