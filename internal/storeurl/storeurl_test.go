package storeurl

import "testing"

func TestRedact(t *testing.T) {
	for _, tt := range []struct{ raw, want string }{
		{"sqlite:/var/locks", "sqlite:/var/locks"},
		{"redis://a:1,b:2/0", "redis://a:1,b:2/0"},
		{"redis://user:secret@host/0", "redis://user:xxxxx@host/0"},
		{"redis://user:secret@host?auth=a#secret", "redis:…"},
		{"redis://host/0?password=secret", "redis://host/0"},
		{"redis://host/0?password=a@secret", "redis:…"},
		{"redis://:12?34secret@host", "redis:…"},
		{"redis://user:a/secret@host/0", "redis:…"},
		{"redis://user:a@secret@host/0", "redis:…"},
		{"redis://secret@host/0", "redis://xxxxx@host/0"},
		{"redis://user:secret/0", "redis:…"},
		{"redis://user:123456", "redis:…"},
		{"redis://:1234", "redis:…"},
		{"secret@host:6379", "…"},
	} {
		if got := Redact(tt.raw); got != tt.want {
			t.Errorf("Redact(%q) = %q, want %q", tt.raw, got, tt.want)
		}
	}
}

func TestDisplay(t *testing.T) {
	for _, tt := range []struct{ raw, want string }{
		{"redis://ann:s3cr+t%23@h:1/2?prefix=a&password=%68ush&x_token=hush", "redis://ann:xxxxx@h:1/2?prefix=a"},
		{"redis://ann:s3cr t^%23@h", "redis://ann:xxxxx@h"},
		{"redis://ann:s3cr%t@h", "redis:…"},
		{"postgres://ann@h/shop", "postgres://ann@h/shop"},
		{"jdbc:mysql://h/shop?user=ann&password=hush", "mysql://h/shop"},
		{"etcd://ann@h/app:a%20b", "etcd://ann@h/app:a%20b"},
		{"s3://id:hush@b/locks?region=eu&session_token=hush", "s3://id:xxxxx@b/locks?region=eu"},
		{"s3://b?endpoint=http://id:hush%40h", "s3://b"},
		{"s3://b/locks&region=eu", "s3:…"},
		{"k8s://hush@jobs?context=ann%40prod", "k8s://xxxxx@jobs?context=ann%40prod"},
		{"mongodb+srv://ann@h/db?collection=c&authMechanismProperties=A:hush", "mongodb+srv://ann@h/db?collection=c"},
		{"postgres://h/shop?application_name=api,region=eu&context=hush", "postgres://h/shop"},
		{"memory:jobs", "memory:jobs"},
		{"redis+sentinel://ann:s3cr,t@a:1,b:2,c/m/1?password=x", "redis+sentinel://ann:xxxxx@a:1,b:2,c/m/1"},
		{"redis+cluster://a:1,[::1]:2?prefix=p", "redis+cluster://a:1,[::1]:2?prefix=p"},
		{"redis+unix:///run/redis.sock?password_file=/etc/pw", "redis+unix:///run/redis.sock?password_file=%2Fetc%2Fpw"},
	} {
		if got := Display(tt.raw); got != tt.want {
			t.Errorf("Display(%q) = %q, want %q", tt.raw, got, tt.want)
		}
	}
}

func TestHasPassword(t *testing.T) {
	for raw, want := range map[string]bool{
		"redis://ann:a%20b@h":                     true,
		"redis://h?API_Token=c":                   true,
		"redis://:@h?password=":                   false,
		"redis://h?password_file=/f&token_ttl=2h": false,
	} {
		if got := HasPassword(raw); got != want {
			t.Errorf("HasPassword(%q) = %v, want %v", raw, got, want)
		}
	}
}
