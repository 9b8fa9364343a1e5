// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Connections.Tls;

/// <summary>A value that is loaded from files. While changed files cannot be used, the previous value stays. Not thread-safe.</summary>
internal sealed class ReloadedFiles<T>
{
    private readonly string[] _files;
    private readonly Func<T> _load;
    private readonly ILogger _logger;
    private byte[] _content;
    private string? _problem;

    /// <param name="files">Their paths. Empty ones are not configured.</param>
    /// <exception cref="CertificateException">A file cannot be read or used.</exception>
    public ReloadedFiles(string[] files, Func<T> load, ILogger logger)
    {
        (_files, _load, _logger) = (Array.FindAll(files, static file => file.Length > 0), load, logger);
        _content = ReadAll();
        Value = load();
    }

    public T Value { get; private set; }

    /// <summary>Returns whether the value has changed.</summary>
    public bool Reload()
    {
        try
        {
            var content = ReadAll();
            var hasChanged = !content.AsSpan().SequenceEqual(_content);
            if (hasChanged)
            {
                (Value, _content) = (PemFiles.Use(_files[0], _ => _load()), content);
                _logger.CertificateReloaded(_files[0]);
            }

            _problem = null;
            return hasChanged;
        }
        catch (CertificateException error)
        {
            if (error.Message != _problem)
                _logger.CertificateNotReloaded(_files[0], _problem = error.Message);
            return false;
        }
    }

    private byte[] ReadAll()
    {
        using var content = new MemoryStream();
        foreach (var file in _files)
            content.Write(PemFiles.Use(file, File.ReadAllBytes));
        return content.ToArray();
    }
}
