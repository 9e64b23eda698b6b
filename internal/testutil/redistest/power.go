package redistest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Synced notes what the server has on disk. PowerLoss then kills it and undoes all
// writes since, as a loss of power does to those that were not synced. The Spec
// needs AOF.
func (s *Server) Synced() (powerLoss func()) {
	s.tb.Helper()
	sizes, err := s.logs()
	if err != nil {
		s.tb.Fatal(err)
	}
	return func() {
		s.tb.Helper()
		s.Kill()
		now, err := s.logs()
		for name := range now {
			err = errors.Join(err, os.Truncate(name, sizes[name]))
		}
		if err != nil {
			s.tb.Fatal(err)
		}
	}
}

// logs returns the sizes of the files to which the server appends.
func (s *Server) logs() (map[string]int64, error) {
	sizes := map[string]int64{}
	err := filepath.WalkDir(s.data(), func(name string, d fs.DirEntry, err error) error {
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
		err = errors.New("redistest: the server keeps no log: its Spec needs AOF")
	}
	return sizes, err
}
