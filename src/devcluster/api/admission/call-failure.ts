/** A webhook could not be called, or its response is no AdmissionReview. */
export class CallFailure extends Error {}
