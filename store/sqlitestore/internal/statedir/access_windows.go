package statedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unsafe"

	"golang.org/x/sys/windows"

	"github.com/holdfast-go/holdfast/driver"
)

func (d Dir) mkdir() error {
	if !d.Shared {
		if err := os.MkdirAll(filepath.Dir(d.Path), 0o700); err != nil {
			return err
		}
	}
	err := d.mkdirPrivate()
	switch {
	case err == nil, errors.Is(err, fs.ErrExist):
		return nil
	case d.Shared:
		return d.sharedMkdirError(err)
	}
	return err
}

// mkdirPrivate creates the directory for this user, the administrators and the system. It
// inherits no permissions, because the root of a drive passes write access on to all users.
func (d Dir) mkdirPrivate() error {
	user, err := currentUser()
	if err != nil {
		return err
	}
	owner := user.String()
	if d.isSystemDir() {
		owner = "BA" // Only an administrator can make the administrators the owner.
	}
	attributes := &windows.SecurityAttributes{Length: uint32(unsafe.Sizeof(windows.SecurityAttributes{}))}
	attributes.SecurityDescriptor, err = windows.SecurityDescriptorFromString(
		fmt.Sprintf("O:%sD:P(A;OICI;FA;;;%s)(A;OICI;FA;;;BA)(A;OICI;FA;;;SY)", owner, user))
	if err != nil {
		return err
	}
	name, err := windows.UTF16PtrFromString(d.Path)
	if err == nil {
		err = windows.CreateDirectory(name, attributes)
	}
	if err != nil {
		return &fs.PathError{Op: "mkdir", Path: d.Path, Err: err}
	}
	return nil
}

func (d Dir) sharedMkdirError(err error) error {
	return fmt.Errorf(`%w: %w; in an elevated prompt, create it and run: icacls "%s" /grant "GROUP:(OI)(CI)M"`, driver.ErrRefused, err, d.Path)
}

func (d Dir) isSystemDir() bool {
	path, err := systemDir()
	return err == nil && strings.EqualFold(path, d.Path)
}

func (d Dir) checkPermissions(fs.FileInfo) error {
	if d.Shared && !d.isSystemDir() {
		return nil
	}
	user, err := currentUser()
	if err != nil {
		return err
	}
	security, err := windows.GetNamedSecurityInfo(d.Path, windows.SE_FILE_OBJECT, windows.OWNER_SECURITY_INFORMATION|windows.DACL_SECURITY_INFORMATION)
	if err != nil {
		return &fs.PathError{Op: "read the permissions of", Path: d.Path, Err: err}
	}
	return d.checkSecurity(security, user)
}

// checkSecurity checks the descriptor of a private directory or of the system's. It is nil on a
// file system without permissions.
func (d Dir) checkSecurity(security *windows.SECURITY_DESCRIPTOR, user *windows.SID) error {
	var owner *windows.SID
	var list *windows.ACL
	if security != nil {
		owner, _, _ = security.Owner()
		list, _, _ = security.DACL()
	}
	switch {
	case !d.Shared && letsAllUsersWrite(list):
		return fmt.Errorf("%w: %s is writable by other users, who could revoke its locks; name a new directory in it or, %s", driver.ErrRefused, d.Path, d.shareRemedy())
	case owner == nil, owner.Equals(user):
		return nil
	case owner.IsWellKnown(windows.WinBuiltinAdministratorsSid), owner.IsWellKnown(windows.WinLocalSystemSid):
		return nil // They own what an elevated process or an installer creates.
	case d.Shared: // Any user can create a directory in ProgramData.
		return fmt.Errorf("%w: %s belongs to user %s; in an elevated prompt, remove it and create it again", driver.ErrRefused, d.Path, owner)
	}
	return &OwnerError{error: fmt.Errorf("%w: %s belongs to user %s, but this process runs as user %s; run as the directory's owner", driver.ErrRefused, d.Path, owner, user)}
}

// allUsers lists the groups to which any ordinary user belongs.
var allUsers = []windows.WELL_KNOWN_SID_TYPE{
	windows.WinWorldSid, windows.WinAuthenticatedUserSid, windows.WinBuiltinUsersSid, windows.WinInteractiveSid, windows.WinAccountDomainUsersSid,
}

// letsAllUsersWrite reports whether one of allUsers may change the directory or its new files.
func letsAllUsersWrite(list *windows.ACL) bool {
	const (
		deleteChild = 0x40
		write       = windows.FILE_WRITE_DATA | deleteChild | windows.DELETE | windows.WRITE_DAC | windows.WRITE_OWNER | windows.GENERIC_WRITE | windows.GENERIC_ALL
	)
	if list == nil {
		return true
	}
	for i := range uint32(list.AceCount) {
		var entry *windows.ACCESS_ALLOWED_ACE
		if windows.GetAce(list, i, &entry) != nil || entry.Header.AceType != windows.ACCESS_ALLOWED_ACE_TYPE || entry.Mask&write == 0 {
			continue
		}
		if group := (*windows.SID)(unsafe.Pointer(&entry.SidStart)); slices.ContainsFunc(allUsers, group.IsWellKnown) {
			return true
		}
	}
	return false
}

func currentUser() (*windows.SID, error) {
	token, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return nil, fmt.Errorf("cannot identify this process's user: %w", err)
	}
	return token.User.Sid, nil
}
