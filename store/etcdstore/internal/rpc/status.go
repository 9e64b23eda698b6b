package rpc

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/hosts"
)

// A Member is the state of one address.
type Member struct {
	Addr        string
	Status      *pb.StatusResponse
	ClusterSize int // the number of voting members; 0 if unknown
	Err         error
}

// Members asks each address of each host for its status.
func (c *Client) Members(ctx context.Context) []Member {
	members := make([][]Member, len(c.config.Addrs))
	var wg sync.WaitGroup
	for i, host := range c.config.Addrs {
		wg.Go(func() { members[i] = c.membersOf(ctx, host) })
	}
	wg.Wait()
	return slices.Concat(members...)
}

func (c *Client) membersOf(ctx context.Context, host string) []Member {
	var servers []hosts.Server
	if c.borrowed == nil {
		servers, _ = c.lookUp(ctx, host) // The dial reports a failure.
	}
	members := make([]Member, max(len(servers), 1))
	var wg sync.WaitGroup
	for i := range members {
		wg.Go(func() { members[i] = c.member(ctx, host, i) })
	}
	wg.Wait()
	// Many names have addresses of a family that the members or this machine do not use.
	works := map[bool]bool{}
	for i, s := range servers {
		works[isIPv6(s)] = works[isIPv6(s)] || !errors.Is(members[i].Err, driver.ErrUnavailable)
	}
	var used []Member
	for i, s := range servers {
		if works[isIPv6(s)] || !works[!isIPv6(s)] {
			used = append(used, members[i])
			used[len(used)-1].Addr = s.String()
		}
	}
	if len(used) == 1 {
		used[0].Addr = host
	} else if len(used) == 0 {
		return members
	}
	return used
}

// member returns the state of a host's address with the given index.
func (c *Client) member(ctx context.Context, host string, index int) Member {
	m := Member{Addr: host}
	var conn *grpc.ClientConn
	var err error
	if c.borrowed != nil {
		conn, err = c.dialBorrowed(ctx, host)
	} else {
		r := manual.NewBuilderWithScheme(scheme)
		r.InitialState(resolver.State{Addresses: []resolver.Address{memberAddress(host, index)}})
		conn, err = c.newConn(r)
	}
	if err == nil {
		defer conn.Close()
		_, err = sendOnce(ctx, *c.authCtx.Load(), 0, conn, m.read)
	}
	if err != nil {
		m.Err = c.classify(err, false)
	}
	return m
}

// dialBorrowed connects to one member with the borrowed client's settings. If those include
// grpc.WithBlock, Dial of client 3.6 waits for the member, and only its DialTimeout or the end
// of that client interrupts it. The goroutine can therefore outlast c.
func (c *Client) dialBorrowed(ctx context.Context, host string) (*grpc.ClientConn, error) {
	dial := func() (*grpc.ClientConn, error) { return c.borrowed.Dial(host) }
	conn, err := task.Abandon(ctx, dial, func(conn *grpc.ClientConn) { _ = conn.Close() })
	if err != nil && ctx.Err() != nil {
		return nil, errNoReply
	}
	return conn, err
}

func (m *Member) read(ctx context.Context, conn *grpc.ClientConn, _ grpc.CallOption) (err error) {
	if m.Status, err = pb.NewMaintenanceClient(conn).Status(ctx, &pb.StatusRequest{}); err == nil {
		list, _ := pb.NewClusterClient(conn).MemberList(ctx, &pb.MemberListRequest{})
		m.ClusterSize = len(slices.DeleteFunc(list.GetMembers(), (*pb.Member).GetIsLearner))
	}
	return err
}

// IsFull reports whether the cluster has raised its NOSPACE alarm.
func IsFull(status *pb.StatusResponse) bool {
	return strings.Contains(strings.Join(status.GetErrors(), " "), "NOSPACE")
}

// CheckSpace returns driver.ErrFull if the cluster is full and lets the user see that.
func (c *Client) CheckSpace(ctx context.Context) error {
	status, err := unary[pb.StatusResponse](ctx, c, true, "/etcdserverpb.Maintenance/Status", &pb.StatusRequest{})
	switch {
	case IsFull(status):
		return c.classify(rpctypes.ErrNoSpace, false)
	case errors.Is(err, driver.ErrRefused):
		return nil
	}
	return err
}
