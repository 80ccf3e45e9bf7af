module github.com/musterdb/muster/cluster/client/go

go 1.27
