//go:build darwin || freebsd

package statedir

import "golang.org/x/sys/unix"

// remoteFSType returns the type of dir's file system if other machines may share it,
// and "" otherwise.
func remoteFSType(dir string) (string, error) {
	var st unix.Statfs_t
	if err := unix.Statfs(dir, &st); err != nil {
		return "", err
	}
	if st.Flags&unix.MNT_LOCAL != 0 {
		return "", nil
	}
	return unix.ByteSliceToString(st.Fstypename[:]), nil
}
