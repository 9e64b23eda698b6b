package proc

import (
	"bytes"
	"context"
	"net"
	"strings"
	"sync"
	"syscall"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc/tree"
)

// The limits of one notice. systemd accepts no more.
const maxNoticeBytes, maxNoticeFiles = 4096, 253

// RelayNotices returns a socket's address that the command can use in place of target, which is
// systemd's NOTIFY_SOCKET. By default, systemd accepts notices only from the process that it has
// started, so this one repeats them until stop is called. It returns target if it cannot do that.
func RelayNotices(target string) (addr string, stop func()) {
	if !strings.HasPrefix(target, "/") && !strings.HasPrefix(target, "@") {
		return target, func() {}
	}
	conn, err := listenForNotices()
	if err != nil {
		return target, func() {}
	}
	var relaying sync.WaitGroup
	relaying.Go(func() {
		text, control := make([]byte, maxNoticeBytes), make([]byte, syscall.CmsgSpace(syscall.SizeofUcred)+syscall.CmsgSpace(4*maxNoticeFiles))
		for {
			n, m, _, _, err := conn.ReadMsgUnix(text, control)
			if err != nil {
				return
			}
			relayNotice(conn, target, text[:n], control[:m])
		}
	})
	return conn.LocalAddr().String(), func() { conn.Close(); relaying.Wait() }
}

// listenForNotices lets the kernel choose an abstract address, which needs no writable directory.
func listenForNotices() (*net.UnixConn, error) {
	passCredentials := func(_, _ string, socket syscall.RawConn) (err error) {
		socket.Control(func(fd uintptr) { err = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_PASSCRED, 1) })
		return err
	}
	conn, err := (&net.ListenConfig{Control: passCredentials}).ListenPacket(context.Background(), "unixgram", "")
	if err != nil {
		return nil, err
	}
	return conn.(*net.UnixConn), nil
}

// relayNotice passes on a descendant's notice with its files. Any local process can reach the socket.
func relayNotice(conn *net.UnixConn, target string, text, control []byte) {
	var files []int
	var rights, kept []byte
	trusted := false
	messages, _ := syscall.ParseSocketControlMessage(control)
	for _, m := range messages {
		if sender, err := syscall.ParseUnixCredentials(&m); err == nil {
			trusted = tree.Tree{}.Contains(int(sender.Pid))
		} else if files, err = syscall.ParseUnixRights(&m); err == nil {
			rights = syscall.UnixRights(files...)
		}
	}
	for line := range bytes.Lines(text) {
		if !bytes.HasPrefix(line, []byte("MAINPID")) { // systemd must go on supervising this process.
			kept = append(kept, line...)
		}
	}
	if trusted && len(kept) > 0 {
		conn.WriteMsgUnix(kept, rights, &net.UnixAddr{Net: "unixgram", Name: target}) // The sender expects no reply.
	}
	for _, fd := range files {
		syscall.Close(fd)
	}
}
