package rpc

import (
	"context"
	"errors"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
)

// Grant creates a lease. A lease whose reply is lost has no keys, and expires.
func (c *Client) Grant(ctx context.Context, seconds int64) (*pb.LeaseGrantResponse, error) {
	return unary[pb.LeaseGrantResponse](ctx, c, true, "/etcdserverpb.Lease/LeaseGrant", &pb.LeaseGrantRequest{TTL: seconds})
}

// Revoke deletes a lease with its keys, if it exists.
func (c *Client) Revoke(ctx context.Context, id int64) error {
	_, err := unary[pb.LeaseRevokeResponse](ctx, c, false, "/etcdserverpb.Lease/LeaseRevoke", &pb.LeaseRevokeRequest{ID: id})
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return nil
	}
	return err
}

func (c *Client) readLease(ctx context.Context, id int64, keys bool) (*pb.LeaseTimeToLiveResponse, error) {
	return unary[pb.LeaseTimeToLiveResponse](ctx, c, true, "/etcdserverpb.Lease/LeaseTimeToLive", &pb.LeaseTimeToLiveRequest{ID: id, Keys: keys})
}

// LeaseKeys returns the keys of a lease, or none if it does not exist.
func (c *Client) LeaseKeys(ctx context.Context, id int64) ([][]byte, error) {
	reply, err := c.readLease(ctx, id, true)
	return reply.GetKeys(), err
}

// Elapsed returns a lower bound of the time since a lease was granted or restarted, or 0 if
// it does not exist. It is complete if the leader of the given Raft term still counts it. A new
// leader restarts all leases, or resumes them from a checkpoint.
func (c *Client) Elapsed(ctx context.Context, id int64, term uint64) (elapsed time.Duration, complete bool, err error) {
	reply, err := c.readLease(ctx, id, false)
	// During and after an election, the remaining time can exceed the granted TTL.
	if err != nil || reply.GrantedTTL == 0 || reply.TTL > reply.GrantedTTL {
		return 0, false, err
	}
	// etcd rounds the remaining time down.
	return time.Duration(max(reply.GrantedTTL-reply.TTL-1, 0)) * time.Second, reply.Header.GetRaftTerm() == term, nil
}

// TimeToLive returns the remaining time of a lease, to within half a second.
func (c *Client) TimeToLive(ctx context.Context, id int64) (time.Duration, error) {
	reply, err := c.readLease(ctx, id, false)
	if err != nil || reply.TTL < 0 {
		return 0, err
	}
	// During an election, leases appear never to expire.
	return time.Duration(min(reply.TTL, reply.GrantedTTL))*time.Second + time.Second/2, nil
}

// A keepAliveStream serves one call at a time. It is kept for the next one, because a
// borrowed client logs in for each new stream.
type keepAliveStream struct {
	stream pb.Lease_LeaseKeepAliveClient // nil until first used
	conn   *grpc.ClientConn
	ctx    context.Context
	cancel context.CancelFunc
	unused *time.Timer // cancels the stream while it is idle; may be nil
}

// KeepAlive restarts up to ChunkSize leases, and returns their TTLs, with 0 for a lease
// that was not found. After an error, the last TTLs are missing. It accepts no reply from
// a Raft term before minTerm.
func (c *Client) KeepAlive(ctx context.Context, ids []int64, minTerm uint64) ([]time.Duration, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	var ttls []time.Duration
	err := c.call(ctx, true, func(ctx context.Context, conn *grpc.ClientConn, _ grpc.CallOption) error {
		for {
			s := c.takeStream(conn)
			reused := s.stream != nil
			stop := context.AfterFunc(ctx, s.cancel)
			more, err := s.exchange(ids[len(ttls):], minTerm)
			ttls = append(ttls, more...)
			if stop() && err == nil && c.keepStream(s) {
				return nil
			}
			s.cancel()
			// An idle stream may have lost its connection or its auth token.
			if err == nil || !reused || ctx.Err() != nil {
				return err
			}
		}
	})
	return ttls, err
}

// keepStream keeps s for a later call, and reports whether there was room for it.
func (c *Client) keepStream(s *keepAliveStream) bool {
	if c.maxUnused > 0 {
		s.unused = time.AfterFunc(c.maxUnused, s.cancel)
	}
	select {
	case c.keepAlives <- s:
		return true
	default:
		return false
	}
}

func (c *Client) takeStream(conn *grpc.ClientConn) *keepAliveStream {
	for {
		select {
		case s := <-c.keepAlives:
			if (s.unused == nil || s.unused.Stop()) && s.conn == conn {
				return s
			}
			s.cancel()
		default:
			ctx, cancel := context.WithCancel(*c.authCtx.Load())
			return &keepAliveStream{conn: conn, ctx: ctx, cancel: cancel}
		}
	}
}

func (s *keepAliveStream) exchange(ids []int64, minTerm uint64) (ttls []time.Duration, err error) {
	if s.stream == nil {
		if s.stream, err = pb.NewLeaseClient(s.conn).LeaseKeepAlive(s.ctx); err != nil {
			return nil, err
		}
	}
	for _, id := range ids {
		if s.stream.Send(&pb.LeaseKeepAliveRequest{ID: id}) != nil {
			break // Recv returns the cause.
		}
	}
	for _, id := range ids {
		reply, err := s.stream.Recv()
		switch {
		case err != nil:
			return ttls, err
		case reply.ID != id:
			return ttls, errors.New("keep-alive replies are out of order; connect to the members without a gRPC proxy")
		case reply.Header.GetRaftTerm() < minTerm:
			return ttls, errOldTerm
		}
		ttls = append(ttls, time.Duration(reply.TTL)*time.Second)
	}
	return ttls, nil
}
