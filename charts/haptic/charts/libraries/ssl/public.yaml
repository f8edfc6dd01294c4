# The names that users can rely on. `npm run generate interface` lists them in the reference.
_public:
  exports:
    util-certificates:
      Certificate: "`Secret` is the object, and `Info` the result of `certificate_info`. `Reason` and `Message` are
        empty if the Secret can be used"
      LoadCertificate: Reads a TLS Secret
    util-serve-certificate:
      ServeCertificate: Adds a certificate to a list, usually `certificates.list`. It needs the effect `registerFile`,
        and fails for a certificate with a `Reason`
