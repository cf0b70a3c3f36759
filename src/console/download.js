// Saves data as a file on the user's machine.
import {exchange} from './api.js';
import {el} from './dom.js';

const URL_KEPT_MS = 60000;
const DOWNLOAD_TIMEOUT_MS = 24 * 3600000; // the user sees the progress, and can cancel

/** @type {(name: string, content: BlobPart) => void} */
export function saveFile(name, content) {
  const href = URL.createObjectURL(new Blob([content], {type: 'application/octet-stream'}));
  el('a', {href, download: name}).click();
  setTimeout(() => URL.revokeObjectURL(href), URL_KEPT_MS);
}

/**
 * A link could carry the token only in its URL, so the file is fetched into a Blob. A response that
 * ends before its Content-Length is a Failure.
 * @type {(url: string, signal: AbortSignal, onProgress: (bytes: number) => void) => Promise<Blob>}
 */
export function fetchFile(url, signal, onProgress) {
  let received = 0;
  const counter = new TransformStream({
    transform(piece, output) {
      received += piece.length;
      onProgress(received);
      output.enqueue(piece);
    },
  });
  return exchange(url, {signal, accept: 'application/octet-stream, application/json;q=0.5', cache: 'no-store',
    timeoutMs: DOWNLOAD_TIMEOUT_MS}, response => new Response(response.body?.pipeThrough(counter)).blob());
}
