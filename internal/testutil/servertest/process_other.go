//go:build !unix

package servertest

import "errors"

func (p *Process) setAttributes() error { return nil }
func (p *Process) freeze() error        { return errors.ErrUnsupported }
func (p *Process) thaw() error          { return errors.ErrUnsupported }
func (p *Process) quit() error          { return errors.ErrUnsupported }
