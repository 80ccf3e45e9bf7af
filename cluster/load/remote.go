package load

import (
	"context"
	"errors"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/load/internal/pgsource"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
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
func inputOf(ctx context.Context, stmt *ast.CopyFrom, progress Progress) (_ *input, err error) {
	name, query := stmt.File, optionOf(stmt, ast.OptionQuery)
	switch {
	case len(stmt.MoreFiles) > 0 && slices.ContainsFunc(stmt.Files(), isRemote):
		return nil, diag.New(diag.Invalid, stmt.MoreFiles[0].At, "a database or a bucket is the only source of its COPY").WithHint("name a prefix or a pattern, or use UNION ALL")
	case pgsource.IsURL(name.Text) != (query != nil):
		return nil, diag.New(diag.Invalid, name.At, "the option query and a connection string go together").
			WithHint("write FROM 'postgresql://USER@HOST/DATABASE' WITH (query = 'SELECT * FROM customers')")
	case !isRemote(name):
		parts, err := filesOf(stmt)
		return &input{name: name, parts: parts}, err
	}
	in := &input{name: &ast.Literal{Kind: ast.LitText, Text: diag.MaskPasswords(name.Text), At: name.At}}
	in.copy, err = temporaryFile()
	switch {
	case err != nil:
	case query != nil:
		err = in.fetchQuery(ctx, name.Text, query.Value, progress)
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
	return nil, diag.New(diag.Invalid, name.At, "the source cannot be read, and nothing was changed: %v", err)
}

func (in *input) fetchQuery(ctx context.Context, location, query string, progress Progress) error {
	scratch, err := temporaryFile()
	if err != nil {
		return err
	}
	defer scratch.Close()
	in.query = query
	if err := pgsource.Export(ctx, location, query, in.copy, scratch, func(rows int64) { progress.Update(rows, 0, 0) }); err != nil {
		return err
	}
	in.size, err = in.copy.Seek(0, io.SeekCurrent)
	return err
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
	objects, err := backup.Download(ctx, bucket, prefix, func(key string) bool { return namesObject(pattern, key) }, in.copy)
	if err != nil {
		return err
	}
	if len(objects) == 0 {
		return errors.New("there is no such file, and no folder with files; a part of a name needs a *, and names that begin with . or _ are passed over")
	}
	in.objects = map[string]backup.Downloaded{}
	for _, o := range objects {
		name := bucketScheme + bucket + "/" + o.Key
		in.objects[name] = o
		in.parts = append(in.parts, name)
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
