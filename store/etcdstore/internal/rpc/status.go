package rpc

import (
	"context"
	"errors"
	"strings"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"

	"github.com/holdfast-go/holdfast/driver"
)

// A Member is the state of one address.
type Member struct {
	Addr        string
	Status      *pb.StatusResponse
	ClusterSize int // 0 if unknown
	Err         error
}

// Members asks each of the client's addresses for its status.
func (c *Client) Members(ctx context.Context) []Member {
	members := make([]Member, len(c.config.Addrs))
	var wg sync.WaitGroup
	for i, addr := range c.config.Addrs {
		m := &members[i]
		m.Addr = addr
		wg.Go(func() {
			conn, err := c.dial(addr)
			if err == nil {
				defer conn.Close()
				_, err = sendOnce(ctx, *c.session.Load(), 0, conn, m.read)
			}
			if err != nil {
				m.Err = c.classify(err, false)
			}
		})
	}
	wg.Wait()
	return members
}

func (m *Member) read(ctx context.Context, conn *grpc.ClientConn, _ grpc.CallOption) (err error) {
	if m.Status, err = pb.NewMaintenanceClient(conn).Status(ctx, &pb.StatusRequest{}); err == nil {
		list, _ := pb.NewClusterClient(conn).MemberList(ctx, &pb.MemberListRequest{})
		m.ClusterSize = len(list.GetMembers())
	}
	return err
}

// IsFull reports whether the cluster has raised its NOSPACE alarm.
func IsFull(status *pb.StatusResponse) bool {
	return strings.Contains(strings.Join(status.GetErrors(), " "), "NOSPACE")
}

// CheckSpace returns driver.ErrFull if the cluster is full and lets the user see that.
func (c *Client) CheckSpace(ctx context.Context) error {
	status, err := unary[pb.StatusResponse](ctx, c, true, pb.Maintenance_Status_FullMethodName, &pb.StatusRequest{})
	switch {
	case IsFull(status):
		return c.classify(rpctypes.ErrNoSpace, false)
	case errors.Is(err, driver.ErrRefused):
		return nil
	}
	return err
}
