export declare class Unavailable extends Error {
}
export declare class NotApplied extends Unavailable {
}
export declare class UnknownOutcome extends Unavailable {
}
export declare class Rejected extends Error {
}
export declare class Conflict extends Error {
}
export declare class LockTimeout extends Error {
}
export declare class LockUnavailable extends LockTimeout {
}
export declare class LockLost extends Error {
}
export declare class Untrusted extends NotApplied {
}
export declare class Cancelled extends Error {
}
export declare class Entry {
    key: string;
    value: Uint8Array;
    etag: number;
    constructor(key: string, value: Uint8Array, etag: number);
    get text(): string;
}
export declare class Holder {
    value: Uint8Array;
    fence: number;
    constructor(value: Uint8Array, fence: number);
    get text(): string;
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
export type ClientOptions = {
    timeout?: number | undefined;
    retryProxyErrors?: boolean | undefined;
    tokenFile?: string | undefined;
    ca?: string | Uint8Array | undefined;
    cert?: string | Uint8Array | undefined;
    key?: string | Uint8Array | undefined;
};
export declare class Client {
    #private;
    members: string[];
    timeout: number;
    retryProxyErrors: boolean;
    constructor(members: string[], token?: string, options?: ClientOptions);
    get headers(): Record<string, string>;
    set headers(headers: Record<string, string>);
    close(options?: {
        cancel?: boolean | undefined;
    }): void;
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
    request(method: string, path: string, options?: Options): Promise<{
        status: number;
        etag: string;
        body: string;
        bytes: Uint8Array;
    }>;
    watch(prefix: string, since?: number | null, options?: {
        signal?: AbortSignal;
    }): AsyncGenerator<Update>;
    holder(key: string): Promise<Holder | null>;
    watchHolder(key: string, options?: {
        signal?: AbortSignal;
    }): AsyncGenerator<Holder | null>;
}
export type LockOptions = {
    timeout?: number | undefined;
    fair?: boolean | undefined;
    value?: string | Uint8Array | undefined;
    signal?: AbortSignal | undefined;
};
export declare function withLock<T>(client: Client, key: string, ttl: number, work: (lock: {
    key: string;
    fence: number;
    held: () => boolean;
}) => Promise<T>, options?: LockOptions): Promise<T> & {
    cancel: () => void;
};
export declare function withKeepAlive<T>(client: Client, key: string, value: string | Uint8Array, ttl: number, work: (registration: {
    key: string;
    held: () => boolean;
}) => Promise<T>): Promise<T>;
