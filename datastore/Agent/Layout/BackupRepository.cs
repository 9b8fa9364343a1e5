// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Stores;
using Raft.Agent.Stores.Encryption;
using Raft.AgentApi;

namespace Raft.Agent.Layout;

/// <summary>An object store and the keys for its objects.</summary>
internal sealed class BackupRepository(IObjectStore store, EncryptionSettings? encryption) : IDisposable
{
    private volatile KeyRing _keys = KeyRing.Load(encryption);

    public IObjectStore Store => store;

    /// <summary>Gets the bytes of a snapshot that have been transferred so far, and its size.</summary>
    public Action<long, long> OnTransfer { get; init; } = static (_, _) => { };

    /// <summary>Identifies the Kubernetes cluster in which the agent runs. Null elsewhere.</summary>
    public string? Site { get; init; }

    public bool IsEncrypted => encryption is not null;

    public KeyRing Keys => _keys;

    /// <summary>Reloads the encryption keys, so that a long-running task picks up a key rotation.</summary>
    public void ReloadKeys() => _keys = KeyRing.Load(encryption);

    /// <summary>Returns the plaintext of an object that is expected to exist. Reports a missing object as damage.</summary>
    public async Task<Stream> OpenAsync(string name, CancellationToken cancellationToken)
    {
        var stored = await TryOpenStoredAsync(name, cancellationToken) ?? throw ObjectFormat.Damaged(name, "the object does not exist");
        return IsEncrypted ? await Keys.DecryptAsync(name, stored, cancellationToken) : stored;
    }

    /// <summary>Returns the bytes of an object without decrypting them, or null if the object does not exist.</summary>
    public async Task<Stream?> TryOpenStoredAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            return await store.OpenReadAsync(name, cancellationToken);
        }
        catch (ObjectStoreException error) when (error.Reason == StoreFailure.ObjectMissing)
        {
            return null;
        }
    }

    public async Task<byte[]> EncryptAsync(string name, byte[] content, CancellationToken cancellationToken)
    {
        using var encrypted = new MemoryStream();
        await Keys.EncryptAsync(name, encrypted, stream => stream.WriteAsync(content, cancellationToken).AsTask(), cancellationToken);
        return encrypted.ToArray();
    }

    public void Dispose() => store.Dispose();
}
