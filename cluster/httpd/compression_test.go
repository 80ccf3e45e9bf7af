package httpd

import "testing"

func TestParquetTakesACodec(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	d.must("", "CREATE BASE one WITH (spread = 1)")
	d.must("one", "UPSERT CONTACT 'c' SET age = 37")
	const route, statement, zstdFrame = "POST /v1/query?base=one&format=", "SELECT age FROM contacts", "\x28\xb5\x2f\xfd"
	d.says(route+"parquet&compression=zstd", statement, 200, zstdFrame)
	d.says(route+"parquet&compression=gzip", statement, 400, "'snappy' or 'zstd'")
	d.says(route+"csv&compression=zstd", statement, 400, "Accept-Encoding")
}
