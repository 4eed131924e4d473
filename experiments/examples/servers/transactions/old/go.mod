// This module only builds the servers beside it with old releases of their engines.
module tornpage/experiments/examples/servers/transactions/old

go 1.26.0

replace (
	github.com/dgraph-io/badger/v4 => github.com/dgraph-io/badger/v4 v4.1.0
	github.com/tidwall/btree => github.com/tidwall/btree v0.0.0-20191029221954-400434d76274 // as BuntDB v1.1.2 needs
	github.com/tidwall/buntdb => github.com/tidwall/buntdb v1.1.2
	go.etcd.io/bbolt => go.etcd.io/bbolt v1.3.2
	tornpage => ../../../../..
	tornpage/experiments/examples/servers => ../..
)

tool (
	tornpage/experiments/examples/servers/transactions/badger
	tornpage/experiments/examples/servers/transactions/bbolt
	tornpage/experiments/examples/servers/transactions/buntdb
)

require (
	github.com/cespare/xxhash/v2 v2.3.0 // indirect
	github.com/dgraph-io/badger/v4 v4.9.6 // indirect
	github.com/dgraph-io/ristretto v0.1.1 // indirect
	github.com/dustin/go-humanize v1.1.0 // indirect
	github.com/gogo/protobuf v1.3.2 // indirect
	github.com/golang/glog v0.0.0-20160126235308-23def4e6c14b // indirect
	github.com/golang/groupcache v0.0.0-20190702054246-869f871628b6 // indirect
	github.com/golang/protobuf v1.5.4 // indirect
	github.com/golang/snappy v0.0.5-0.20231225225746-43d5d4cd4e0e // indirect
	github.com/google/flatbuffers v25.2.10+incompatible // indirect
	github.com/klauspost/compress v1.20.5 // indirect
	github.com/pkg/errors v0.9.1 // indirect
	github.com/tidwall/btree v1.8.2 // indirect
	github.com/tidwall/buntdb v1.4.0 // indirect
	github.com/tidwall/gjson v1.14.3 // indirect
	github.com/tidwall/grect v0.1.4 // indirect
	github.com/tidwall/match v1.1.1 // indirect
	github.com/tidwall/pretty v1.2.0 // indirect
	github.com/tidwall/rtree v0.0.0-20180113144539-6cd427091e0e // indirect
	github.com/tidwall/tinyqueue v0.1.1 // indirect
	go.etcd.io/bbolt v1.5.1 // indirect
	go.opencensus.io v0.22.5 // indirect
	golang.org/x/net v0.64.0 // indirect
	golang.org/x/sys v0.50.0 // indirect
	google.golang.org/protobuf v1.36.12 // indirect
	tornpage/experiments/examples/servers v0.0.0 // indirect
)
