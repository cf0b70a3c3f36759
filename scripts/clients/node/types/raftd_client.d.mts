export function withLock<T>(client: Client, key: string, ttl: number, work: (lock: {
    key: string;
    fence: number;
    held: () => boolean;
}) => Promise<T>, { timeout }?: {
    timeout?: number;
}): Promise<T>;
export class Unavailable extends Error {
}
export class NotApplied extends Unavailable {
}
export class UnknownOutcome extends Unavailable {
}
export class Rejected extends Error {
}
export class Conflict extends Error {
}
export class LockTimeout extends Error {
}
export class Entry {
    constructor(key: string, value: Uint8Array, etag: number);
    key: string;
    value: Uint8Array;
    etag: number;
    get text(): string;
}
export class Client {
    constructor(members: string[], token?: string | undefined, { timeout }?: {
        timeout?: number;
    });
    members: string[];
    headers: Record<string, string>;
    timeout: number;
    private leader;
    private unreachable;
    get(key: string): Promise<Entry | null>;
    list(prefix?: string, { after, limit }?: {
        after?: string;
        limit?: number;
    }): Promise<Entry[]>;
    put(key: string, value: string | Uint8Array, options?: {
        etag?: number;
        ttl?: number;
    }): Promise<number>;
    delete(key: string, { etag }?: {
        etag?: number;
    }): Promise<boolean>;
    transaction(steps: Step[]): Promise<number>;
    increment(key: string, by?: number): Promise<number>;
    private swap;
    private retry;
    private hasLeader;
    private open;
    private failOver;
    request(method: string, path: string, options?: Options): Promise<{
        status: number;
        etag: string;
        body: string;
        bytes: Uint8Array;
    }>;
    watch(prefix: string, since?: number | null): AsyncGenerator<Update>;
}
export type Step = {
    key: string;
    value?: string | Uint8Array | undefined;
    etag?: number | undefined;
    ttl?: number | undefined;
    delete?: boolean | undefined;
};
export type Options = {
    headers?: Record<string, string>;
    body?: string;
    timeoutMs?: number;
};
export type Update = {
    revision: number;
    reset: boolean;
    changes: Map<string, Uint8Array | null>;
};
