package backup

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/minio/minio-go/v7"
)

// Downloaded says where Download has put an object.
type Downloaded struct {
	Key          string
	Offset, Size int64
}

// Download copies the wanted objects whose keys begin with a prefix into one file, for COPY. It reaches the bucket as a store of backups
// does. It fails if an object has changed since the listing. Objects of zero bytes are left out, even if they are wanted.
func Download(ctx context.Context, bucketName, prefix string, wanted func(key string) bool, to io.WriterAt) ([]Downloaded, error) {
	b, err := openBucket("s3://" + bucketName)
	if errors.Is(err, errNoKeys) {
		return nil, fmt.Errorf("%w: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or %s=chain for a profile or a role", errNoKeys, credentialsVariable)
	}
	if err != nil {
		return nil, err
	}
	var objects []Downloaded
	etags := map[string]string{}
	err = b.try(ctx, "listing "+prefix, func(ctx context.Context, allow func(int)) error {
		objects = nil
		var offset int64
		for o := range b.client().ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix, Recursive: true}) {
			if o.Err != nil {
				return o.Err
			}
			allow(0)
			if wanted(o.Key) && o.Size > 0 {
				objects = append(objects, Downloaded{o.Key, offset, o.Size})
				etags[o.Key] = o.ETag
				offset += o.Size
			}
		}
		return ctx.Err() // a listing that is cancelled just ends
	})
	for i := 0; i < len(objects) && err == nil; i++ {
		err = b.download(ctx, objects[i], etags[objects[i].Key], to)
	}
	return objects, err
}

func (b *bucket) download(ctx context.Context, o Downloaded, etag string, to io.WriterAt) error {
	return b.try(ctx, "reading "+o.Key, func(ctx context.Context, allow func(int)) error {
		body, info, _, err := minio.Core{Client: b.client()}.GetObject(ctx, b.name, o.Key, minio.GetObjectOptions{})
		if err != nil {
			return err
		}
		defer body.Close()
		if info.ETag != etag || info.Size != o.Size {
			return errors.New("it has changed since it was listed")
		}
		file := io.NewOffsetWriter(to, o.Offset)
		for left := o.Size; left > 0 && err == nil; left -= progressBytes {
			allow(0)
			_, err = io.CopyN(file, body, min(left, progressBytes))
		}
		return err
	})
}
