/** The commit of each release, newest first. Tests take a release's files from Git history. */
export const RELEASES = {
  "0.8.0": "71d80dd5",
  "0.7.0": "15a9f904",
  "0.6.0": "67fac2f6",
  "0.5.0": "76ca43f4",
  "0.4.0": "3e200a2e",
  "0.3.0": "812e85f8",
  "0.2.0": "dc5e03d0",
  "0.2.0-preview": "8991938",
  "0.1.0": "cb5d51f",
} as const;

export type Version = keyof typeof RELEASES;

export const LAST_RELEASE = Object.keys(RELEASES)[0] as Version;
