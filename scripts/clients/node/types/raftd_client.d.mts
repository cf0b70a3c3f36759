export function withLock<T>(client: Client, key: string, ttl: number, work: (lock: {
    key: string;
    fence: number;
    held: () => boolean;
}) => Promise<T>, options?: LockOptions): Promise<T> & {
    cancel: () => void;
};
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
export class LockUnavailable extends LockTimeout {
}
export class Untrusted extends NotApplied {
}
export class Cancelled extends Error {
}
export class Entry {
    constructor(key: string, value: Uint8Array, etag: number);
    key: string;
    value: Uint8Array;
    etag: number;
    get text(): string;
}
export class Holder {
    constructor(value: Uint8Array, fence: number);
    value: Uint8Array;
    fence: number;
    get text(): string;
}
export class Client {
    constructor(members: string[], token?: string | undefined, options?: ClientOptions);
    members: string[];
    headers: Record<string, string>;
    timeout: number;
    retryProxyErrors: boolean;
    private leader;
    private unreachable;
    private secureContext;
    private pools;
    private slots;
    private failures;
    private increments;
    close(options?: {
        cancel?: boolean | undefined;
    } | undefined): void;
    get(key: string): Promise<Entry | null>;
    list(prefix?: string, options?: {
        after?: string | undefined;
        limit?: number | undefined;
    }): Promise<Entry[]>;
    put(key: string, value: string | Uint8Array, options?: {
        etag?: number;
        ttl?: number;
    }): Promise<number>;
    delete(key: string, options?: {
        etag?: number | undefined;
    }): Promise<boolean>;
    transaction(steps: Step[]): Promise<number>;
    increment(key: string, by?: number, options?: {
        ttl?: number;
    }): Promise<number>;
    private serveIncrements;
    private addAll;
    private counterMethods;
    private counterTransaction;
    private readCounter;
    private listCounter;
    private addTtl;
    private swap;
    private repeatTransaction;
    private newDeadline;
    private retry;
    private attemptUntilAnswered;
    private awaitTurn;
    private checkTrust;
    private hasLeader;
    private poolOf;
    private open;
    private failOver;
    request(method: string, path: string, options?: Options): Promise<{
        status: number;
        etag: string;
        body: string;
        bytes: Uint8Array;
    }>;
    watch(prefix: string, since?: number | null, options?: {
        signal?: AbortSignal;
    }): AsyncGenerator<Update>;
    private streamUpdates;
    holder(key: string): Promise<Holder | null>;
    watchHolder(key: string, options?: {
        signal?: AbortSignal;
    }): AsyncGenerator<Holder | null>;
}
export type Step = {
    key: string;
    value?: string | Uint8Array | undefined;
    etag?: number | undefined;
    ttl?: number | undefined;
    delete?: boolean | undefined;
};
export type Body = string | number | ArrayBuffer | ArrayBufferView | object | null;
export type Options = {
    headers?: Record<string, string>;
    body?: Body;
    timeoutMs?: number;
    signal?: AbortSignal;
};
export type Update = {
    revision: number;
    reset: boolean;
    changes: Map<string, Uint8Array | null>;
};
export type LockOptions = {
    timeout?: number | undefined;
    fair?: boolean | undefined;
    value?: string | Uint8Array | undefined;
    signal?: AbortSignal | undefined;
};
export type Counter = {
    text: string;
    etag: number;
    ttl?: number;
};
export type ClientOptions = {
    timeout?: number | undefined;
    retryProxyErrors?: boolean | undefined;
    ca?: string | Uint8Array | undefined;
    cert?: string | Uint8Array | undefined;
    key?: string | Uint8Array | undefined;
};
