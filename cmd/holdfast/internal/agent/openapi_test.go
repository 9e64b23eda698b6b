package agent

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"go.yaml.in/yaml/v3"
)

var openAPI = sync.OnceValues(func() ([]byte, error) { return os.ReadFile("../../../../clients/openapi.yaml") })

func checkDocumented(t *testing.T, status int, code string) {
	if text, _ := openAPI(); !regexp.MustCompile(fmt.Sprintf(`\| %d .*\W%s\W`, status, code)).Match(text) {
		t.Errorf("the OpenAPI file lacks the status %d with the code %q", status, code)
	}
}

func TestOpenAPIFileMatchesHandler(t *testing.T) {
	var file struct {
		Paths      map[string]map[string]any
		Components struct {
			Schemas map[string]struct {
				Properties map[string]struct{ Type string }
			}
		}
	}
	text, err := openAPI()
	if err == nil {
		err = yaml.Unmarshal(text, &file)
	}
	if err != nil {
		t.Fatal(err)
	}
	var documented []string
	for path, methods := range file.Paths {
		delete(methods, "parameters")
		for method := range methods {
			documented = append(documented, strings.ToUpper(method)+" "+path)
		}
	}
	for name, schema := range file.Components.Schemas {
		for field, property := range schema.Properties {
			documented = append(documented, name+"."+field+" "+property.Type)
		}
	}
	served := append(slices.Collect(maps.Keys(routes)), streamRoute)
	types := map[reflect.Kind]string{reflect.Bool: "boolean", reflect.Int: "integer", reflect.Float64: "number", reflect.Slice: "array", reflect.Interface: "object", reflect.Pointer: "object"}
	for name, body := range map[string]any{
		"Spec": spec{}, "Grant": grant{}, "Report": report{}, "Leader": leaderReply{}, "Problem": problem{},
		"Hello": helloRequest{}, "HelloReply": helloReply{}, "Batch": batch{}, "Operation": operation{}, "BatchReply": batchReply{}, "Result": result{},
		"Poll": pollRequest{}, "PollReply": pollReply{}, "Holders": holdersReply{}, "Holder": holder{},
		"Adoption": adoption{}, "Detached": detachReply{}, "Stream": streamRequest{}, "Line": line{}, "LineReply": lineReply{},
		"Warnings": warningsReply{},
	} {
		for f := range reflect.TypeOf(body).Fields() {
			if field, _, _ := strings.Cut(f.Tag.Get("json"), ","); field != "" {
				kind := cmp.Or(types[f.Type.Kind()], "string")
				if f.Type == reflect.TypeFor[json.RawMessage]() {
					kind = "object"
				}
				served = append(served, name+"."+field+" "+kind)
			}
		}
	}
	slices.Sort(documented)
	if slices.Sort(served); !slices.Equal(documented, served) {
		t.Errorf("the file has\n%q\nand the handler\n%q", documented, served)
	}
	for _, known := range libraryErrors {
		checkDocumented(t, known.status, known.code)
	}
}
