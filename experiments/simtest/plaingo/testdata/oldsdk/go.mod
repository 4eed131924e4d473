module oldsdk

go 1.26

require github.com/antithesishq/antithesis-sdk-go v0.0.0

replace github.com/antithesishq/antithesis-sdk-go => ./sdk
