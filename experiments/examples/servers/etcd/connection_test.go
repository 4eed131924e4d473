//go:build linux && (amd64 || arm64)

package etcd

import (
	"context"
	"errors"
	"time"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	"tornpage/experiments/simtest/plaingo"
)

// connection speaks gRPC to one member. It does not use etcd's client package, which
// repeats requests and resumes watches, and so hides what a member has answered.
type connection struct {
	member      string
	kv          pb.KVClient
	watches     pb.WatchClient
	leases      pb.LeaseClient
	auth        pb.AuthClient
	cluster     pb.ClusterClient
	maintenance pb.MaintenanceClient
	tokens      map[string]string // by user
}

var connections = map[string]*connection{}

func dial(member string) *connection {
	if c := connections[member]; c != nil {
		return c
	}
	retry := backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.6, MaxDelay: 500 * time.Millisecond}
	conn, err := grpc.NewClient("passthrough:///"+member+":2379", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: retry, MinConnectTimeout: time.Second}),
		grpc.WithStaticStreamWindowSize(64<<10), // the smallest window, so that a slow watcher soon blocks the member
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1<<30)))
	if err != nil {
		panic(err)
	}
	connections[member] = &connection{
		member: member, kv: pb.NewKVClient(conn), watches: pb.NewWatchClient(conn), leases: pb.NewLeaseClient(conn),
		auth: pb.NewAuthClient(conn), cluster: pb.NewClusterClient(conn), maintenance: pb.NewMaintenanceClient(conn),
		tokens: map[string]string{},
	}
	return connections[member]
}

// login adds a token to the context if the plan uses authentication. The first clients enable that.
func (c *connection) login(ctx context.Context, asRoot bool) (context.Context, error) {
	if plaingo.SettingValue("auth") == "off" {
		return ctx, nil
	}
	user := "app"
	if asRoot {
		user = "root"
	}
	for c.tokens[user] == "" {
		response, err := c.auth.Authenticate(ctx, &pb.AuthenticateRequest{Name: user, Password: user})
		if errors.Is(rpctypes.Error(err), rpctypes.ErrAuthNotEnabled) {
			err = c.enableAuth(ctx)
		}
		if err != nil {
			return ctx, errors.Join(plaingo.ErrAborted, errors.New(err.Error()))
		}
		c.tokens[user] = response.GetToken()
	}
	return metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, c.tokens[user]), nil
}

// enableAuth creates the users root and app, each with a role of the same name that may read and write all keys.
func (c *connection) enableAuth(ctx context.Context) error {
	key, end := prefixBounds("")
	all := &authpb.Permission{PermType: authpb.Permission_READWRITE, Key: key, RangeEnd: end}
	for _, name := range []string{"root", "app"} {
		_, err := c.auth.UserAdd(ctx, &pb.AuthUserAddRequest{Name: name, Password: name})
		if err == nil || errors.Is(rpctypes.Error(err), rpctypes.ErrUserAlreadyExist) {
			_, err = c.auth.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: name})
		}
		if err == nil || errors.Is(rpctypes.Error(err), rpctypes.ErrRoleAlreadyExist) {
			_, err = c.auth.RoleGrantPermission(ctx, &pb.AuthRoleGrantPermissionRequest{Name: name, Perm: all})
		}
		if err == nil {
			_, err = c.auth.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: name, Role: name})
		}
		if err != nil {
			return err
		}
	}
	_, err := c.auth.AuthEnable(ctx, &pb.AuthEnableRequest{})
	return err
}
