module tornpage/experiments/evidence/rig

go 1.26.0

require (
	github.com/hanwen/go-fuse/v2 v2.12.1
	github.com/stretchr/testify v1.12.1
	golang.org/x/sync v0.25.0
	golang.org/x/sys v0.50.0
	tornpage v0.0.0
)

require go.yaml.in/yaml/v3 v3.0.5 // indirect

replace tornpage => ../../..
