package redistest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Checkpoint records the current size of the append-only files. The returned
// function simulates a power loss: it kills the server and discards all later
// writes, as if they had not been synced. It requires Spec.AOF.
func (s *Server) Checkpoint() (powerLoss func()) {
	s.tb.Helper()
	sizes, err := s.aofSizes()
	if err != nil {
		s.tb.Fatal(err)
	}
	return func() {
		s.tb.Helper()
		s.Kill()
		now, err := s.aofSizes()
		for name := range now {
			err = errors.Join(err, os.Truncate(name, sizes[name]))
		}
		if err != nil {
			s.tb.Fatal(err)
		}
	}
}

// aofSizes returns the sizes of the server's append-only files by path.
func (s *Server) aofSizes() (map[string]int64, error) {
	sizes := map[string]int64{}
	err := filepath.WalkDir(s.dataDir(), func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.Contains(d.Name(), ".aof") || strings.HasSuffix(d.Name(), ".manifest") {
			return err
		}
		info, err := d.Info()
		if err == nil {
			sizes[name] = info.Size()
		}
		return err
	})
	if err == nil && len(sizes) == 0 {
		err = errors.New("redistest: the server has no append-only file; set Spec.AOF")
	}
	return sizes, err
}
