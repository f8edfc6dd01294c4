/** A webhook could not be called, or its response is not an AdmissionReview. */
export class CallFailure extends Error {}
