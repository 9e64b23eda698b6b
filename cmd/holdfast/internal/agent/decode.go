package agent

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"reflect"
	"strings"
	"sync"
	"unicode/utf8"
)

const maxBodyBytes = 16 << 10

// isID demands a length that suggests a random ID. Two callers with one ID would share a lease.
func isID(s string) bool {
	const alphabet = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"
	return 16 <= len(s) && len(s) <= 64 && strings.Trim(s, alphabet) == ""
}

// The decoder would replace such bytes, and so change a name.
var errNotUTF8 = invalid("the body is not UTF-8")

var errNoObject = invalid("the body is not a JSON object")

// A requestBody is a pointer to the fields of a request.
type requestBody interface{ check() *problem }

type noFields struct{}

func (noFields) check() *problem { return nil }

func checkID(what, id string) *problem {
	if !isID(id) {
		return invalid("the %s must be 16 to 64 random letters, digits, - or _, such as a UUID", what)
	}
	return nil
}

func readBody(r *http.Request, body requestBody) *problem {
	text, p := readText(r, maxBodyBytes)
	if p != nil {
		return p
	}
	return decode(text, body)
}

func readText(r *http.Request, limit int64) ([]byte, *problem) {
	text, err := io.ReadAll(io.LimitReader(r.Body, limit+1))
	switch {
	case int64(len(text)) > limit:
		return nil, errTooLarge
	case err != nil:
		return nil, invalid("the body is incomplete")
	case r.URL.RawQuery != "":
		return nil, invalid("this request has no query parameters; put the fields into a JSON body")
	case !utf8.Valid(text):
		return nil, errNotUTF8
	}
	return bytes.TrimSpace(bytes.TrimPrefix(text, []byte("\ufeff"))), nil
}

var typeNames = map[reflect.Kind]string{
	reflect.String: "a string", reflect.Bool: "true or false", reflect.Int: "a whole number", reflect.Float64: "a number of seconds",
	reflect.Slice: "an array", reflect.Struct: "an object",
}

// A decoder refuses unknown fields. It is reused, because a new one costs more than a small body.
type decoder struct {
	*json.Decoder
	text bytes.Reader
}

var decoders = sync.Pool{New: func() any {
	d := new(decoder)
	d.Decoder = json.NewDecoder(&d.text)
	d.DisallowUnknownFields()
	return d
}}

// decode also checks the body. An empty text has no fields.
func decode(text []byte, body requestBody) *problem {
	if len(text) == 0 {
		return body.check()
	}
	if text[0] != '{' {
		return errNoObject
	}
	d := decoders.Get().(*decoder)
	d.text.Reset(text)
	end := d.InputOffset() + int64(len(text))
	err := d.Decode(body)
	switch wrong, isType := errors.AsType[*json.UnmarshalTypeError](err); {
	case isType:
		return invalid("%s must be %s", wrong.Field, typeNames[wrong.Type.Kind()])
	case err != nil:
		return invalid("invalid JSON body: %.100s", strings.TrimPrefix(err.Error(), "json: "))
	case d.InputOffset() < end:
		return invalid("the body has text after its JSON object")
	case len(text) <= maxBodyBytes: // After an error, it would keep the rest of this text.
		decoders.Put(d)
	}
	return body.check()
}
