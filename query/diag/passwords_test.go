package diag

import "testing"

func TestMaskPasswords(t *testing.T) {
	for text, want := range map[string]string{
		"'postgresql://app:abc@db:5432/shop' WHERE x = 'a@b'": "'postgresql://app:***@db:5432/shop' WHERE x = 'a@b'",
		"'postgres://app:1/ @''@db'":                          "'postgres://app:******@db'",
		"'postgres://app:a'c@db'":                             "'postgres://app:***@db'",
		"found 'postgresql://app:abc":                         "found 'postgresql://app:***",
		"'postgresql://db/shop?password=abc&sslpassword=d'":   "'postgresql://db/shop?password=***&sslpassword=*'",
		"'host=db password=abc'":                              "'host=db password=***'",
		"'s3://key:abc@bucket/x'":                             "'s3://key:***@bucket/x'",
		"'postgresql://app@db:5432/shop'":                     "'postgresql://app@db:5432/shop'",
		"COUNT has_password=TRUE":                             "COUNT has_password=TRUE",
	} {
		if got := MaskPasswords(text); got != want {
			t.Errorf("%s becomes %s", text, got)
		}
	}
}
